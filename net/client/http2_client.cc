#include "net/client/http2_client.h"

#include <charconv>
#include <deque>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "net/connection.h"
#include "net/http2/connection.h"
#include "net/io/dial.h"
#include "net/io_threads.h"
#include "net/tls/tls_session.h"

namespace pintle::net {
namespace {

constexpr absl::Duration kDialTimeout = absl::Seconds(30);
constexpr Http2Connection::Options kGoClientOptions = {
    .is_server = false, .stream_window_bytes = 4 << 20, .connection_window_bytes = 1 << 30};

struct StatusHeader final : Http2Head {
  void Add(std::string_view name, std::string_view value) override {
    if (name == ":status") std::from_chars(value.data(), value.data() + value.size(), status);
  }
  size_t memory_bytes() const override { return 0; }
  int status = 0;
};

struct RequestStream final : Http2Connection::Stream {
  Http2ClientRequest request;
};

}  // namespace

class Http2Client::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(EventLoop& loop, std::vector<Endpoint> endpoints)
      : loop_(loop), endpoints_(std::move(endpoints)) {}

  void Send(Http2ClientRequest request);
  void Close();

 private:
  friend class ClientSession;

  void OnDialed(absl::StatusOr<Socket> socket);
  void OnLost(const absl::Status& why);

  EventLoop& loop_;
  const std::vector<Endpoint> endpoints_;
  size_t current_ = 0;
  std::deque<Http2ClientRequest> waiting_;
  std::unique_ptr<DialAttempt> dialing_;
  std::shared_ptr<Connection> connection_;
  SessionHost* host_ = nullptr;  // of the session inside connection_
};

class Http2Client::ClientSession final : public Session, private Http2Connection::User {
 public:
  ClientSession(const std::shared_ptr<Impl>& client, std::string authority)
      : client_(client), authority_(std::move(authority)), http2_(*this, kGoClientOptions) {}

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
    for (; !client->waiting_.empty() && http2_.MayOpen(); client->waiting_.pop_front()) {
      Open(std::move(client->waiting_.front()));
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
    std::vector<Http2ClientRequest> open;
    http2_.ForEach(
        [&open](Http2Connection::Stream& stream) { open.push_back(std::move(RequestOf(stream))); });
    client->OnLost(why);  // first, so that retries get a new connection
    for (Http2ClientRequest& request : open) request.on_end(why);
    FinishEnded();
  }

 private:
  static Http2ClientRequest& RequestOf(Http2Connection::Stream& stream) {
    return static_cast<RequestStream&>(stream).request;
  }

  void Open(Http2ClientRequest unsent) {
    auto owned = std::make_unique<RequestStream>();
    owned->request = std::move(unsent);
    Http2ClientRequest& request = owned->request;
    absl::InlinedVector<Http2Field, 7> header = {
        {":method", request.method}, {":scheme", "https"},
        {":path", request.target},   {":authority", authority_},
        {"accept", request.accept},  {"user-agent", request.user_agent}};
    if (!request.body.empty()) header.emplace_back("content-type", request.content_type);
    Http2Connection::Stream* stream = http2_.Open(std::move(owned), header);
    PINTLE_CHECK(stream != nullptr, "the connection ran out of stream IDs");
    if (!request.body.empty()) http2_.Write(*stream, std::move(request.body));
    http2_.End(*stream);
  }

  void FinishEnded() {
    if (!http2_.has_ended()) return;
    for (const Http2Connection::Ended& each : http2_.TakeEnded()) {
      if (client_.expired()) return;
      RequestOf(*each.stream)
          .on_end(each.stream->peer_done() ? absl::OkStatus()
                                           : absl::UnavailableError("the stream was reset"));
    }
    const std::shared_ptr<Impl> client = client_.lock();
    if (client != nullptr && !failed_ && !client->waiting_.empty()) client->host_->RequestFlush();
  }

  std::shared_ptr<Http2Head> MakeHead() override { return std::make_shared<StatusHeader>(); }
  std::unique_ptr<Http2Connection::Stream> MakeStream() override { return nullptr; }
  void OnHead(Http2Connection::Stream& stream, std::shared_ptr<const Http2Head> head) override {
    const int status = static_cast<const StatusHeader&>(*head).status;
    if (status != 0 && !client_.expired()) RequestOf(stream).on_status(status);
  }
  void OnData(Http2Connection::Stream& stream, std::string_view bytes) override {
    http2_.Consume(stream, bytes.size());
    if (!client_.expired()) RequestOf(stream).on_data(bytes);
  }
  void OnPeerEnd(Http2Connection::Stream& /*stream*/) override {}
  void OnGoaway() override { failed_ = true; }

  const std::weak_ptr<Impl> client_;
  const std::string authority_;
  Http2Connection http2_;
  std::string why_closed_ = "the connection was closed";
  bool failed_ = false;
};

void Http2Client::Impl::Send(Http2ClientRequest request) {
  if (waiting_.size() >= kMaxWaitingRequests) {
    loop_.Post([weak = weak_from_this(), on_end = std::move(request.on_end)]() mutable {
      if (!weak.expired()) on_end(absl::UnavailableError("too many requests are waiting"));
    });
    return;
  }
  waiting_.push_back(std::move(request));
  if (host_ != nullptr) return host_->RequestFlush();
  if (dialing_ != nullptr) return;
  const Endpoint& endpoint = endpoints_[current_];
  dialing_ = Dial(
      loop_, endpoint.host, endpoint.port, endpoint.socket_path, kDialTimeout,
      [this](absl::StatusOr<Socket> socket) { shared_from_this()->OnDialed(std::move(socket)); });
}

void Http2Client::Impl::OnDialed(absl::StatusOr<Socket> socket) {
  const EventLoop::Turn turn(loop_);
  dialing_.reset();
  if (!socket.ok()) return OnLost(socket.status());
  const Endpoint& endpoint = endpoints_[current_];
  const auto make_inner = [this, &endpoint](SessionHost& host) {
    host_ = &host;
    return std::make_unique<ClientSession>(shared_from_this(),
                                           base::JoinHostPort(endpoint.host, endpoint.port));
  };
  connection_ = std::make_shared<Connection>(loop_, *std::move(socket), nullptr);
  connection_->Start(
      [&](SessionHost& host) {
        return std::make_unique<TlsSession>(host, endpoint.tls->NewClient(endpoint.host, "h2"),
                                            make_inner);
      },
      [] {});
  if (host_ != nullptr) host_->RequestFlush();
}

void Http2Client::Impl::OnLost(const absl::Status& why) {
  host_ = nullptr;
  loop_.Post([closing = std::move(connection_)] {});  // it may be the caller
  current_ = (current_ + 1) % endpoints_.size();
  for (Http2ClientRequest& request : std::exchange(waiting_, {})) request.on_end(why);
}

void Http2Client::Impl::Close() {
  if (connection_ != nullptr) connection_->Abort();
}

Http2Client::Http2Client(Executor& executor, std::vector<Endpoint> endpoints)
    : impl_(std::make_shared<Impl>(LoopOf(executor), std::move(endpoints))) {}

Http2Client::~Http2Client() { impl_->Close(); }

void Http2Client::Send(Http2ClientRequest request) { impl_->Send(std::move(request)); }

}  // namespace pintle::net
