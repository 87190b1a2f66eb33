// AsioPeerTransport: PeerTransport over TCP or Unix sockets, with or without TLS. A link per peer
// for sending (peer_link.h), a session per accepted connection for receiving (peer_session.h), all
// on one loop, which it shares with whoever answers.
//
// A member that greets and is not in the set (we are behind, and it was added meanwhile) is talked
// to as long as its connection lasts, unless it has been removed.
//
// Besides what peer_transport.h says: at most 64 accepted connections and 4096 open questions at a
// time. Stop fails the open questions first. At the limit, a new connection replaces one that has
// not greeted, so that strangers keep no member out.
#pragma once

#include <asio/basic_socket_acceptor.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "net/io/event_loop.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/complaints.h"
#include "server/replica/peers/peer_frame.h"
#include "server/replica/peers/peer_link.h"
#include "server/replica/peers/peer_processes.h"
#include "server/replica/peers/peer_session.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class AsioPeerTransport final : public PeerTransport {
 public:
  // `loop` outlives it.
  AsioPeerTransport(net::EventLoop& loop, PeerOptions options);
  ~AsioPeerTransport() override { Stop(); }

  absl::Status Start(PeerSelf self, PeerHandler& handler) override;
  void SetPeers(PeerSet peers) override;
  void Stop() override;
  void Send(std::vector<raft::Message> messages) override;
  void Ask(raft::MemberId peer, const pintlepb::PeerRequest& request, absl::Duration timeout,
           AskDone done) override;
  Stats stats() const override;
  std::map<uint64_t, uint32_t> ConnectedLevels() const override;

 private:
  struct NewQuestion {
    raft::MemberId peer;
    pintlepb::PeerRequest request;
    absl::Duration timeout;
    AskDone done;
  };
  struct Acceptor {
    Acceptor(asio::io_context& io, PeerAddress where)
        : acceptor(io), address(std::move(where)), pause(io) {}
    asio::basic_socket_acceptor<asio::generic::stream_protocol> acceptor;
    const PeerAddress address;
    asio::steady_timer pause;  // after a failed accept
  };
  struct OpenQuestion {
    raft::MemberId peer;
    AskDone done;
    std::unique_ptr<asio::steady_timer> timer;
  };
  // A peer that is talked to.
  struct Contact {
    std::vector<std::string> urls;
    // As it greets: it may have moved, and we not have applied that yet, for want of its votes.
    std::vector<std::string> told_urls;
    std::shared_ptr<PeerCounters> counters;
    std::shared_ptr<PeerLink> link;
    std::unique_ptr<asio::steady_timer> farewell;  // it is not in the set
  };

  absl::Status Listen(const PeerAddress& address);
  void Accept(Acceptor& acceptor);
  void Welcome(PeerStream::Socket socket, Acceptor& acceptor);
  bool MakeRoomFor(const PeerSession& session, Acceptor& acceptor);
  PeerSession* ChooseStranger() const;  // null: all have greeted
  void OnGreeted(PeerSession& session, const Hello& hello);
  bool OnFrame(PeerSession& session, const Frame& frame);
  bool OnMessage(PeerSession& session, const Frame& frame);
  void OnRequest(raft::MemberId peer, const pintlepb::PeerRequest& request);
  void OnUnreachable(raft::MemberId peer);
  void OnRefused(const HelloRefused& refused);
  void TakeAsked();
  void AskNow(NewQuestion question);
  void FinishQuestion(uint64_t number, const pintlepb::PeerResponse* response);
  void FailQuestions(raft::MemberId peer);
  void CloseEverything();

  // Who is talked to: asio_peer_contacts.cc.
  void FollowSet();
  void ProbeDropped(const std::vector<Peer>& dropped);
  std::optional<HelloRefused> ReviewTimelineStatus(const Hello& hello);
  // A link that only sends handshakes.
  std::shared_ptr<PeerLink> MakeProbe(const Peer& peer, std::function<void()> on_unreachable);
  Hello HelloTo(raft::MemberId peer) const;
  void RefreshHello(Hello& hello) const;
  void Meet(raft::MemberId peer, const std::vector<std::string>& urls,
            const std::vector<std::string>& told_urls);
  void Greeted(const Hello& hello);
  void SayFarewell(raft::MemberId peer);
  void Forget(raft::MemberId peer);
  PeerSession* SessionOf(raft::MemberId peer) const;  // null: it has none
  std::shared_ptr<const PeerSet> set() const;
  std::shared_ptr<PeerLink> LinkTo(raft::MemberId peer) const;

  // Which process of a peer is talked to: asio_peer_processes.cc.
  std::optional<PeerProcesses::Incumbent> IncumbentOf(raft::MemberId peer) const;
  std::optional<HelloRefused> ReviewHello(const Hello& hello, const std::string& source);
  std::string ReviewResponse(const HelloOk& response) const;
  void OnConnected(raft::MemberId peer, ProcessId process);
  void CheckUrl(raft::MemberId peer, size_t index);
  void StopCheck(raft::MemberId peer);
  void EndCheck(raft::MemberId peer, const std::optional<PeerProcesses::Responder>& responder);
  void ForgetProcesses(raft::MemberId peer);

  const ProcessId process_;
  const PeerOptions options_;
  PeerOptions probe_options_;
  PeerSelf self_;
  PeerHandler* handler_ = nullptr;

  net::EventLoop& loop_;
  asio::io_context& io_;
  std::vector<std::unique_ptr<Acceptor>> acceptors_;
  mutable std::mutex mutex_;  // guards the next three; the loop's thread alone changes contacts_
  std::shared_ptr<const PeerSet> set_ = std::make_shared<const PeerSet>();
  std::map<raft::MemberId, Contact> contacts_;
  PeerProcesses processes_;
  std::map<raft::MemberId, std::shared_ptr<PeerLink>> checks_;       // for processes_
  std::map<raft::MemberId, std::shared_ptr<PeerLink>> probes_;       // of PeerSet::dropped
  std::map<raft::MemberId, std::shared_ptr<PeerLink>> dialed_back_;  // each dials once
  std::vector<std::shared_ptr<PeerSession>> sessions_;               // oldest first
  Complaints complaints_;
  std::map<uint64_t, OpenQuestion> questions_;
  uint64_t last_question_ = 0;
  std::mutex asked_mutex_;
  std::deque<NewQuestion> asked_;  // on their way to the loop's thread
  bool stopped_ = false;
  bool started_ = false;
  bool open_ = false;  // between Start and Stop; the loop's
};

}  // namespace pintle::server::replica
