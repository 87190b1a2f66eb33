// ServerSession: tells HTTP/2 from HTTP/1.1 by the first bytes, then hands everything to that
// session. Private to net/.
//
// Source: RFC 9113 §3.4 (the 24-byte preface). A client that begins it and stops is closed after
// ten seconds.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "net/grpc/grpc_server_call.h"
#include "net/http2/session.h"
#include "net/io/backlog.h"
#include "net/io/few_per_second.h"
#include "net/io/session.h"
#include "net/server.h"

namespace pintle::net {

// Responds to anybody's "OPTIONS *", as Go's servers do. Load balancers probe with it.
class ServerWideOptions final : public HttpHandler {
 public:
  explicit ServerWideOptions(HttpHandler& inner) : inner_(inner) {}
  void Handle(HttpRequest request, std::shared_ptr<HttpExchange> exchange) override;

 private:
  HttpHandler& inner_;
};

// What all connections of a server share. Immutable while they run, but for the count of refusals.
struct ServerContext {
  ServerContext(ServerOptions server_options, const GrpcRouter* router, HttpHandler& http_handler)
      : options(std::move(server_options)), methods{router}, http(http_handler) {}

  void NoteRefused(const PeerIdentity& peer, const std::string& why) const {
    if (options.on_refused && refusals.Take()) options.on_refused(peer.address, why);
  }

  const ServerOptions options;
  const GrpcMethods methods;
  mutable ServerWideOptions http;
  mutable FewPerSecond refusals;
};

class ServerSession final : public Session, public Http2Application {
 public:
  // `context` outlives the session. `slot` may be null. The client is identified when a handler
  // says so (Room::IdentifyClient); without ServerOptions::find_account, also by its certificate.
  ServerSession(SessionHost& host, const ServerContext& context,
                const std::shared_ptr<ConnectionSlot>& slot = nullptr);

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override;
  void Produce(std::string& out, size_t limit_bytes) override;
  size_t Show(std::span<std::string_view> parts) override {
    return inner_ == nullptr ? 0 : inner_->Show(parts);
  }
  void Sent(size_t bytes) override;
  bool WantsRead() const override { return inner_ == nullptr ? !over_ : inner_->WantsRead(); }
  bool has_flow_control() const override { return inner_ != nullptr && inner_->has_flow_control(); }
  bool done() const override { return inner_ == nullptr ? over_ : inner_->done(); }
  void Shutdown() override;
  void Closed() override;

 private:
  std::shared_ptr<Http2StreamUser> OnRequest(Http2Stream& stream, SessionHost& host,
                                             bool over_limit) override;
  std::unique_ptr<Session> MakeSession(bool http2);
  void CloseAfter(absl::Duration delay);

  SessionHost& host_;
  const ServerContext& context_;
  Backlog backlog_;
  std::string first_bytes_;  // while they may still become the preface
  std::unique_ptr<Executor::Timer> timer_;
  std::unique_ptr<Session> inner_;
  bool shutdown_ = false;  // to be passed on to the inner session
  bool over_ = false;      // before there was an inner session
};

}  // namespace pintle::net
