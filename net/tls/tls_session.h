// TlsSession: one end of TLS around a session: ciphertext outside, plain bytes inside. Private to
// net/.
//
// A server's inner session is made when the handshake is done, so that it knows whose certificate
// it was (peer()); a client's is there from the beginning, and is heard when the handshake is done.
// A handshake takes no more of the thread than its own arithmetic, and all of them go on beside
// each other; what is silent, or slow, is closed after ten seconds, and a connection to a server
// that has not sent a byte costs no TLS state. On a listener for both, the first byte decides: no
// plain protocol of ours begins with that of a TLS record. Thread: the connection's.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "net/io/session.h"
#include "net/tls/handshake_queue.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

class TlsSession final : public Session, public SessionHost {
 public:
  using MakeInner = absl::AnyInvocable<std::unique_ptr<Session>(SessionHost&)>;

  // The server's end. `plain_too`: who does not begin with TLS is served without it. The worker of
  // `queue` does the handshake's arithmetic, and stops before the connection's loop is destroyed;
  // null: that loop.
  TlsSession(SessionHost& host, std::shared_ptr<TlsPolicy> policy, bool plain_too,
             MakeInner make_inner, HandshakeQueue* queue = nullptr);
  // The client's, of a policy's NewClient. Why the server is not taken, or does not take us, the
  // inner session is told by Broken. `queue`: as above.
  TlsSession(SessionHost& host, std::unique_ptr<TlsConnection> dialed, MakeInner make_inner,
             HandshakeQueue* queue = nullptr);
  ~TlsSession() override;

  // Of a server's end: the client's first bytes have arrived, and its handshake now takes memory.
  void OnHandshakeBegun(absl::AnyInvocable<void()> callback) { on_begun_ = std::move(callback); }

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override;
  void Produce(std::string& out, size_t limit_bytes) override;
  size_t Show(std::span<std::string_view> parts) override {
    return plain_only_ ? inner_->Show(parts) : 0;
  }
  void Sent(size_t bytes) override { inner_->Sent(bytes); }
  bool WantsRead() const override {
    return speaks() ? inner_->WantsRead() : !over_ && early_.size() < kMaxEarlyBytes;
  }
  bool has_flow_control() const override { return speaks() && inner_->has_flow_control(); }
  bool done() const override;
  void Shutdown() override;
  void Closed() override;

  void RequestFlush() override { host_.RequestFlush(); }
  void Abort() override { host_.Abort(); }
  Executor& executor() override { return host_.executor(); }
  const std::shared_ptr<const PeerIdentity>& peer() const override { return peer_; }

 private:
  struct Wire;  // OpenSSL's reads and writes
  struct Step;  // of a handshake on the worker
  static constexpr size_t kMaxEarlyBytes = size_t{16} << 10;

  // The inner session is heard.
  bool speaks() const { return handshaken_ || plain_only_; }
  void Begin(std::string_view bytes);
  void UseWire();
  void StartInner();
  void Handshake();
  void StartStep(std::string_view bytes);
  void EndStep(Step& step);
  void OnHandshaken();
  void WatchCertificate();
  void ReadPlain();
  void WritePlain(std::string& out, size_t limit_bytes);
  void Fail(std::string_view why);

  SessionHost& host_;
  const std::shared_ptr<TlsPolicy> policy_;  // a server's
  const bool plain_too_ = false;
  MakeInner make_inner_;
  absl::AnyInvocable<void()> on_begun_;
  std::shared_ptr<const PeerIdentity> peer_;
  HandshakeQueue* const queue_ = nullptr;
  std::shared_ptr<TlsSession*>
      stepping_;  // while the worker has the next two; the step holds it weakly
  std::shared_ptr<Wire> wire_;
  std::shared_ptr<TlsConnection> tls_;  // null: nothing came yet, or it is plain
  std::unique_ptr<Session> inner_;
  std::unique_ptr<Executor::Timer> timer_;
  std::string unsent_;  // made outside of Produce
  std::string early_;   // received during a step
  bool ended_early_ = false;
  bool plain_only_ = false;
  bool handshaken_ = false;
  bool over_ = false;      // failed, or ended before there was an inner session
  bool shutdown_ = false;  // to be passed on to the inner session
  bool close_sent_ = false;
};

}  // namespace pintle::net
