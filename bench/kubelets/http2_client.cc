#include "bench/kubelets/http2_client.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "net/connection.h"
#include "net/http2/connection.h"
#include "net/io/dial.h"
#include "net/io_threads.h"
#include "net/tls/tls_session.h"

namespace pintle::bench {
namespace {

constexpr absl::Duration kDialTimeout = absl::Seconds(30);
constexpr int kMaxAttempts = 7;  // of a request whose streams are refused
constexpr net::Http2Connection::Options kGoClientOptions = {
    .is_server = false, .stream_window_bytes = 4 << 20, .connection_window_bytes = 1 << 30};

struct StatusHeader final : net::Http2Head {
  void Add(std::string_view name, std::string_view value) override {
    if (name == ":status") std::from_chars(value.data(), value.data() + value.size(), status);
  }
  size_t memory_bytes() const override { return 0; }
  int status = 0;
};

struct PendingRequest {
  Http2ClientRequest request;
  uint64_t number = 0;
  int attempts = 0;
};

struct RequestStream final : net::Http2Connection::Stream {
  PendingRequest pending;
};

PendingRequest& PendingOf(net::Http2Connection::Stream& stream) {
  return static_cast<RequestStream&>(stream).pending;
}

}  // namespace

class Http2Client::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(net::EventLoop& loop, std::vector<net::Endpoint> endpoints, net::HandshakeQueue* handshakes)
      : loop_(loop), endpoints_(std::move(endpoints)), handshakes_(handshakes) {}

  uint64_t Send(Http2ClientRequest request);
  void Cancel(uint64_t number);
  void Close();
  const net::Endpoint& endpoint() const { return endpoints_[position_]; }

 private:
  friend class ClientSession;

  void Serve();  // gets the waiting requests a connection
  void OnDialed(absl::StatusOr<net::Socket> socket);
  void OnUnreachable(const absl::Status& why);
  void Retire(const ClientSession& session);
  void OnClosed(ClientSession& session, const absl::Status& why);
  void FailWaiting(const absl::Status& why);

  net::EventLoop& loop_;
  const std::vector<net::Endpoint> endpoints_;
  net::HandshakeQueue* const handshakes_;
  size_t position_ = 0;
  size_t failed_dials_ = 0;  // connections in a row that took no request
  uint64_t last_number_ = 0;
  std::deque<PendingRequest> waiting_;
  std::unique_ptr<net::DialAttempt> dialing_;
  std::map<ClientSession*, std::shared_ptr<net::Connection>> connections_;
  ClientSession* current_ = nullptr;  // the one that takes new requests
};

class Http2Client::ClientSession final : public net::Session, private net::Http2Connection::User {
 public:
  ClientSession(const std::shared_ptr<Impl>& client, net::SessionHost& host, std::string authority)
      : client_(client),
        host_(host),
        authority_(std::move(authority)),
        http2_(*this, kGoClientOptions) {}

  bool has_flow_control() const override { return true; }
  void Receive(std::string_view bytes) override {
    if (failed_ || client_.expired()) return;
    http2_.Receive(bytes);
    FinishEnded();
  }
  void ReceiveEnd() override { failed_ = true; }
  void Produce(std::string& out, size_t limit_bytes) override {
    const std::shared_ptr<Impl> client = client_.lock();
    if (failed_ || client == nullptr) return;
    while (client->current_ == this && !client->waiting_.empty() && http2_.MayOpen()) {
      Open(std::move(client->waiting_.front()));
      client->waiting_.pop_front();
      client->failed_dials_ = 0;
    }
    http2_.Produce(out, limit_bytes);
    FinishEnded();
  }
  bool WantsRead() const override { return true; }
  bool done() const override { return failed_ || http2_.done(); }
  void Shutdown() override { failed_ = true; }
  void Broken(std::string_view why) override { why_closed_ = why; }
  void Closed() override {
    failed_ = true;
    const std::shared_ptr<Impl> client = client_.lock();
    if (client == nullptr) return;
    const absl::Status why = absl::UnavailableError(why_closed_);
    std::vector<PendingRequest> open;
    http2_.ForEach([&open](net::Http2Connection::Stream& stream) {
      open.push_back(std::move(PendingOf(stream)));
    });
    client->OnClosed(*this, why);  // first, so that retries get a new connection
    for (PendingRequest& each : open) each.request.on_end(why);
    FinishEnded();
  }

  void RequestFlush() { host_.RequestFlush(); }
  void Cancel(uint64_t number) {
    net::Http2Connection::Stream* found = nullptr;
    http2_.ForEach([&](net::Http2Connection::Stream& stream) {
      if (PendingOf(stream).number == number) found = &stream;
    });
    if (found == nullptr) return;
    http2_.Reset(*found, net::Http2Error::kCancel);
    RequestFlush();
  }

 private:
  void Open(PendingRequest unsent) {
    auto owned = std::make_unique<RequestStream>();
    owned->pending = std::move(unsent);
    ++owned->pending.attempts;
    const Http2ClientRequest& request = owned->pending.request;
    absl::InlinedVector<net::Http2Field, 8> header = {
        {":method", request.method}, {":scheme", "https"},
        {":path", request.target},   {":authority", authority_},
        {"accept", request.accept},  {"user-agent", request.user_agent}};
    if (!request.body.empty()) header.emplace_back("content-type", request.content_type);
    if (!request.authorization.empty()) header.emplace_back("authorization", request.authorization);
    net::Http2Connection::Stream* stream = http2_.Open(std::move(owned), header);
    PINTLE_CHECK(stream != nullptr, "the connection ran out of stream IDs");
    if (!request.body.empty()) http2_.Write(*stream, request.body);  // a copy, for another attempt
    http2_.End(*stream);
  }

  void FinishEnded() {
    if (!http2_.has_ended()) return;
    for (const net::Http2Connection::Ended& each : http2_.TakeEnded()) {
      if (client_.expired()) return;
      PendingRequest& pending = PendingOf(*each.stream);
      if (each.error == net::Http2Error::kRefusedStream && pending.attempts < kMaxAttempts) {
        client_.lock()->waiting_.push_back(std::move(pending));
        continue;
      }
      pending.request.on_end(each.stream->peer_done()
                                 ? absl::OkStatus()
                                 : absl::UnavailableError("the stream was reset"));
    }
    if (const std::shared_ptr<Impl> client = client_.lock()) client->Serve();
  }

  std::shared_ptr<net::Http2Head> MakeHead() override { return std::make_shared<StatusHeader>(); }
  std::unique_ptr<net::Http2Connection::Stream> MakeStream() override { return nullptr; }
  void OnHead(net::Http2Connection::Stream& stream,
              std::shared_ptr<const net::Http2Head> head) override {
    const int status = static_cast<const StatusHeader&>(*head).status;
    if (status != 0 && !client_.expired()) PendingOf(stream).request.on_status(status);
  }
  void OnData(net::Http2Connection::Stream& stream, std::string_view bytes) override {
    http2_.Consume(stream, bytes.size());
    if (!client_.expired()) PendingOf(stream).request.on_data(bytes);
  }
  void OnPeerEnd(net::Http2Connection::Stream& /*stream*/) override {}
  void OnGoaway() override {
    const std::shared_ptr<Impl> client = client_.lock();
    if (client == nullptr) return;
    client->Retire(*this);
    client->Serve();
  }

  const std::weak_ptr<Impl> client_;
  net::SessionHost& host_;
  const std::string authority_;
  net::Http2Connection http2_;
  std::string why_closed_ = "the connection was closed";
  bool failed_ = false;
};

uint64_t Http2Client::Impl::Send(Http2ClientRequest request) {
  if (waiting_.size() >= kMaxWaitingRequests) {
    loop_.Post([weak = weak_from_this(), on_end = std::move(request.on_end)]() mutable {
      if (!weak.expired()) on_end(absl::UnavailableError("too many requests are waiting"));
    });
    return ++last_number_;
  }
  waiting_.push_back({.request = std::move(request), .number = ++last_number_});
  Serve();
  return last_number_;
}

void Http2Client::Impl::Cancel(uint64_t number) {
  std::erase_if(waiting_, [number](const PendingRequest& each) { return each.number == number; });
  for (const auto& [session, connection] : connections_) session->Cancel(number);
}

void Http2Client::Impl::Serve() {
  if (waiting_.empty() || dialing_ != nullptr) return;
  if (current_ != nullptr) return current_->RequestFlush();
  dialing_ = net::Dial(loop_, endpoint().host, endpoint().port, endpoint().socket_path,
                       kDialTimeout, [this](absl::StatusOr<net::Socket> socket) {
                         shared_from_this()->OnDialed(std::move(socket));
                       });
}

void Http2Client::Impl::OnDialed(absl::StatusOr<net::Socket> socket) {
  const net::EventLoop::Turn turn(loop_);
  dialing_.reset();
  if (!socket.ok()) {
    position_ = (position_ + 1) % endpoints_.size();
    return OnUnreachable(socket.status());
  }
  const auto connection = std::make_shared<net::Connection>(loop_, *std::move(socket), nullptr);
  const auto make_inner = [this](net::SessionHost& host) {
    auto made = std::make_unique<ClientSession>(
        shared_from_this(), host, base::JoinHostPort(endpoint().host, endpoint().port));
    current_ = made.get();
    return made;
  };
  connection->Start(
      [&](net::SessionHost& host) {
        return std::make_unique<net::TlsSession>(
            host, endpoint().tls->NewClient(endpoint().host, "h2"), make_inner, handshakes_);
      },
      [] {});
  connections_.emplace(current_, connection);
}

// The waiting requests fail only when every endpoint has had its turn.
void Http2Client::Impl::OnUnreachable(const absl::Status& why) {
  failed_dials_ = (failed_dials_ + 1) % endpoints_.size();
  return failed_dials_ == 0 ? FailWaiting(why) : Serve();
}

void Http2Client::Impl::Retire(const ClientSession& session) {
  if (current_ != &session) return;
  current_ = nullptr;
  position_ = (position_ + 1) % endpoints_.size();
}

void Http2Client::Impl::OnClosed(ClientSession& session, const absl::Status& why) {
  loop_.Post([closing = connections_.extract(&session)] {});  // it is the caller
  if (current_ != &session) return;
  Retire(session);
  // A member that stops resets the connections that the kernel has accepted for it, and ends slow
  // handshakes. The waiting requests were never sent, so another member can take them.
  if (!waiting_.empty()) OnUnreachable(why);
}

void Http2Client::Impl::FailWaiting(const absl::Status& why) {
  for (PendingRequest& each : std::exchange(waiting_, {})) each.request.on_end(why);
}

void Http2Client::Impl::Close() {
  for (const auto& [session, connection] : connections_) connection->Abort();
}

Http2Client::Http2Client(net::Executor& executor, std::vector<net::Endpoint> endpoints,
                         net::HandshakeQueue* handshakes)
    : impl_(std::make_shared<Impl>(LoopOf(executor), std::move(endpoints), handshakes)) {}

Http2Client::~Http2Client() { impl_->Close(); }

uint64_t Http2Client::Send(Http2ClientRequest request) { return impl_->Send(std::move(request)); }

void Http2Client::Cancel(uint64_t number) { impl_->Cancel(number); }

const net::Endpoint& Http2Client::endpoint() const { return impl_->endpoint(); }

}  // namespace pintle::bench
