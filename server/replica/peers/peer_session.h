// PeerSession: a connection that somebody opened to us, for receiving. Nothing but a hello is read
// until it named itself a member of our cluster that wants to talk to us; or it asks who
// the members are, or for a page by HTTP (peer_http.h), is told, and that was all. With a join
// token instead of a certificate, it only gets what the TokenGate sends.
//
// Owner: the transport. Thread: the transport's. Limits: a hello, or an HTTP head, of 4 KiB within
// dial_timeout (under TLS five times that, with the handshake), then frames up to max_frame_bytes.
#pragma once

#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/tls/pre_shared_key.h"
#include "server/replica/peers/peer_frame_reader.h"
#include "server/replica/peers/peer_http.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class PeerSession : public std::enable_shared_from_this<PeerSession> {
 public:
  struct Callbacks {
    // Comes first: a restore may have changed the cluster's ID, and those of its members.
    std::function<std::optional<HelloRefused>(const Hello&)> review_timeline_status;
    // Why the greeting is not taken, besides cluster, target and versions.
    std::function<std::optional<HelloRefused>(const Hello&, const std::string& source)> objection;
    std::function<void(PeerSession&, const Hello&)> on_greeted;
    std::function<MemberListResponse()> member_list;
    PeerPageAt page;
    // A frame of a greeted peer; false: it cannot be understood.
    std::function<bool(PeerSession&, const Frame&)> on_frame;
    // A frame of a greeted peer was damaged, or could not be understood; then it is closed.
    std::function<void(PeerSession&)> on_bad_frame;
    std::function<void(PeerSession&)> on_closed;
    // Whether this is to be said in the log (complaints.h).
    std::function<bool(const std::string& sentence)> is_news;
  };

  // `response` accepts a hello, once it has the protocol version.
  PeerSession(PeerStream::Socket socket, bool tls, const PeerOptions& options, HelloOk response,
              Callbacks callbacks);

  void Start();
  // Idempotent; on_closed runs once.
  void Close();

  raft::MemberId peer() const { return peer_; }  // kNoMember: not greeted yet
  ProcessId process() const { return process_; }
  std::string source() const;  // the remote address, without its port
  PeerStream::TlsStage tls_stage() const { return stream_.tls_stage(); }

 private:
  void Secure();
  void RespondToToken();
  void CheckHosts();
  void Listen();
  void RefuseTls(const std::string& why);
  void Complain(const std::string& what);
  bool IsNews(const std::string& what) const;
  void DelayAcksWhileBusy();
  bool OnFrame(const Frame& frame);
  bool OnFirstFrame(const Frame& frame);
  bool OnHttp(std::string_view bytes);
  std::optional<HelloRefused> WhyRefused(const Hello& hello) const;
  void WriteAndClose(std::string frame);
  void Accept(const Hello& hello);

  PeerStream stream_;
  const bool tls_;
  const PeerOptions& options_;
  HelloOk response_;
  const Callbacks callbacks_;
  PeerFrameReader reader_;
  asio::steady_timer timer_;
  std::string remote_;
  net::FindSecret find_secret_;
  std::string token_id_;
  raft::MemberId peer_;
  ProcessId process_;
  bool closed_ = false;
  absl::Time period_began_;
  int frames_in_period_ = 0;
};

}  // namespace pintle::server::replica
