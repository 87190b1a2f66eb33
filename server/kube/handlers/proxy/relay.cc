#include "server/kube/handlers/proxy/relay.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "net/io/backlog.h"
#include "net/io/guarded_executor.h"
#include "object/text.h"
#include "server/kube/authentication/front_proxy.h"
#include "server/kube/handlers/proxy/forwarding.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kRelayWindowBytes = size_t{64} << 10;  // unsent, in each direction
constexpr size_t kRelaySmallPieceBytes = size_t{8} << 10;
constexpr size_t kRelayBytes = size_t{64} << 10;  // its connection, with TLS and buffers
// Of a streamed body: the window, the piece that overruns it, and what the socket has refused.
constexpr uint64_t kRelayUploadBytes = 3 * kRelayWindowBytes;
constexpr absl::Duration kRelayConnectTimeout = absl::Seconds(10);
constexpr absl::Duration kRelayFlushTimeout = absl::Seconds(10);

// Backends can belong to any tenant, and their pages are served from the web UI's origin. Without
// allow-same-origin a browser gives them an origin of their own, which cannot use the session.
constexpr std::string_view kRelaySandbox =
    "sandbox allow-downloads allow-forms allow-modals allow-popups allow-scripts";

// Kept alive by the exchange's OnClose.
class RelayedRequest : public std::enable_shared_from_this<RelayedRequest> {
 public:
  RelayedRequest(Reply reply, const TicketPtr& ticket, std::unique_ptr<RelayPolicy> policy)
      : reply_(std::move(reply)),
        policy_(std::move(policy)),
        ticket_(ticket),
        connection_(ticket->account(), &net::Account::connections),
        head_bytes_(ticket->account()),
        collected_bytes_(ticket->account()) {
    ticket_->HandOver();
    connection_.Set(1);
  }
  RelayedRequest(const RelayedRequest&) = delete;
  RelayedRequest& operator=(const RelayedRequest&) = delete;

  // Takes over one connection of `bound`, which aborts the request if `user` holds too many.
  void CountFor(std::shared_ptr<net::ConnectionBound> bound, std::string_view user) {
    slot_.emplace(std::move(bound), "relay", exchange().executor().loop(),
                  Weak(&RelayedRequest::Evict));
    slot_->Identify(user);
  }

  void Start(net::HttpOrigin backend, net::HttpClientRequest request) {
    has_unread_body_ = request.streamed_body.has_value();
    backend.connect_timeout = kRelayConnectTimeout;
    stream_ = net::StreamPooled(exchange().executor(), std::move(backend), std::move(request),
                                {.on_head = Weak(&RelayedRequest::OnHead),
                                 .on_piece = Weak(&RelayedRequest::OnPiece),
                                 .on_end = Weak(&RelayedRequest::OnEnd),
                                 .on_drain = Weak(&RelayedRequest::OnBackendDrain)});
    exchange().OnDrain(Weak(&RelayedRequest::OnClientDrain));
    exchange().OnClose([self = shared_from_this()] { self->OnClientClose(); });
  }

 private:
  enum class State { kWaiting, kCollecting, kStreaming, kEnded };

  template <typename... Arguments>
  absl::AnyInvocable<void(Arguments...)> Weak(void (RelayedRequest::*method)(Arguments...)) {
    return [weak = weak_from_this(), method](Arguments... arguments) {
      if (const auto self = weak.lock()) (*self.*method)(std::forward<Arguments>(arguments)...);
    };
  }

  net::HttpExchange& exchange() const { return *reply_.exchange; }

  // --- From the backend

  void OnHead(int status, const net::Headers& headers) {
    if (state_ == State::kEnded) return;
    status_ = status;
    headers_ = headers;
    const Result<RelayPolicy::Body> body = policy_->OnHead(status, headers_);
    if (!body.ok()) return Fail(body.error());
    const size_t bytes = headers_.memory_bytes();
    // For as long as the relay lasts: a client that does not read leaves them with the connection.
    if (bytes <= net::BacklogPart::kWorthReporting) {
      head_bytes_.Add(bytes);
    } else if (!head_bytes_.TryAdd(2 * bytes)) {
      return Fail(Overloaded());
    }
    if (status == 101) return SwitchProtocols(headers.Get("upgrade"));
    if (!policy_->SkipsSandbox())
      headers_.Add("content-security-policy", std::string(kRelaySandbox));
    state_ = State::kCollecting;
    // Chunked framing is not allowed for a status that has no body.
    if (*body == RelayPolicy::Body::kStream && status != 204 && status != 304) StartStreaming();
  }

  void SwitchProtocols(std::string_view protocol) {
    if (!exchange().SwitchProtocols(protocol, headers_, Weak(&RelayedRequest::OnClientBytes)))
      return Fail(BadRequest("this connection cannot be upgraded"));
    state_ = State::kStreaming;
  }

  void StartStreaming() {
    state_ = State::kStreaming;
    collected_bytes_.Set(0);
    if (!policy_->Start(reply_, status_, std::move(headers_))) state_ = State::kEnded;
    if (!collected_.empty()) PassOnPiece(std::exchange(collected_, {}));
  }

  void OnPiece(std::string_view piece) {
    if (state_ == State::kCollecting) {
      collected_ += piece;
      if (!collected_bytes_.TryAdd(piece.size()) ||
          collected_.size() > RelayPolicy::kMaxCollectedBytes)
        StartStreaming();
    } else if (piece.size() < kRelaySmallPieceBytes && gathered_.size() < kRelayWindowBytes / 2) {
      // A log comes line by line. What one read has brought goes on as one piece.
      if (!std::exchange(is_gathering_, true))
        exchange().executor().Post(Weak(&RelayedRequest::EndGathering));
      gathered_ += piece;
    } else {
      PassOnGathered();
      PassOnPiece(std::string(piece));
    }
  }

  void EndGathering() {
    is_gathering_ = false;
    PassOnGathered();
  }

  void PassOnGathered() {
    if (!gathered_.empty()) PassOnPiece(std::exchange(gathered_, {}));
  }

  void PassOnPiece(std::string piece) {
    if (state_ == State::kStreaming && exchange().Write(policy_->Encode(std::move(piece))) &&
        !exchange().WantsMore(kRelayWindowBytes))
      stream_->SetReadingPaused(true);
  }

  void OnEnd(absl::Status status) {  // NOLINT(*-value-param): the callback's signature
    PassOnGathered();
    const State state = std::exchange(state_, State::kEnded);
    if (state == State::kEnded) return Release();
    if (state == State::kStreaming) {
      // Finish would present the part that has arrived as the whole response.
      if (!status.ok()) return Abort();
      return exchange().Finish();
    }
    if (!status.ok()) return Fail(policy_->Unreachable(std::string(status.message())));
    if (collected_bytes_.account()->responses.over_share()) return Fail(Overloaded());
    policy_->Respond(reply_, status_, std::move(headers_), std::move(collected_));
  }

  void OnBackendDrain() {
    if (state_ == State::kEnded) return Release();
    if (!std::exchange(has_unread_body_, false)) return exchange().SetReadingPaused(false);
    exchange().ReadBody({.on_piece = Weak(&RelayedRequest::OnClientBytes),
                         .on_end = Weak(&RelayedRequest::OnClientBodyEnd)});
  }

  // --- From the client

  void OnClientBytes(std::string bytes) {
    if (state_ == State::kEnded) return;
    stream_->Write(std::move(bytes));
    if (stream_->unsent_bytes() >= kRelayWindowBytes) exchange().SetReadingPaused(true);
  }

  void OnClientBodyEnd() {
    if (state_ != State::kEnded) stream_->EndBody();
  }

  void OnClientDrain() {
    if (stream_ != nullptr) stream_->SetReadingPaused(false);
  }

  // The backend still gets what the client sent before it closed. Konnectivity may lose the end.
  void OnClientClose() {
    state_ = State::kEnded;
    if (stream_ == nullptr || stream_->unsent_bytes() == 0) return Release();
    stream_->SetReadingPaused(false);
    flush_timer_ = exchange().executor().After(kRelayFlushTimeout,
                                               [self = shared_from_this()] { self->Release(); });
  }

  void Abort() { net::GuardedExecutor::AbortRequest(exchange().executor()); }

  // A new connection needs the descriptor now, so this waits for neither the backend nor the
  // client.
  void Evict() {
    if (std::exchange(state_, State::kEnded) != State::kEnded) Abort();
    Release();
  }

  void Fail(const StatusError& error) {
    state_ = State::kEnded;
    reply_.SendError(error);
    Release();
  }

  // Later: this may run inside a callback of what it destroys.
  void Release() {
    exchange().executor().Post([self = shared_from_this()] {
      self->flush_timer_.reset();
      self->stream_.reset();
      self->slot_.reset();
    });
  }

  const Reply reply_;
  const std::unique_ptr<RelayPolicy> policy_;
  std::optional<net::ConnectionSlot> slot_;
  const TicketPtr ticket_;
  net::Charge connection_, head_bytes_, collected_bytes_;
  std::unique_ptr<net::HttpClient::StreamHandle> stream_;
  std::unique_ptr<net::Executor::Timer> flush_timer_;
  State state_ = State::kWaiting;
  bool has_unread_body_ = false;
  int status_ = 0;
  net::Headers headers_;
  std::string collected_;
  std::string gathered_;       // small pieces of a stream, until the loop's next turn
  bool is_gathering_ = false;  // EndGathering is posted
};

}  // namespace

StatusError RelayPolicy::Unreachable(std::string_view why) const {
  return ServiceUnavailable(StrCat("error trying to reach service: ", why));
}

Result<RelayPolicy::Body> RelayPolicy::OnHead(int /*status*/, net::Headers& headers) {
  headers = ForwardedHeaders(headers, Cookies::kDrop);
  return Body::kStream;
}

bool RelayPolicy::Start(const Reply& reply, int status, net::Headers headers) {
  reply.exchange->Start(status, std::move(headers));
  return true;
}

void RelayPolicy::Respond(const Reply& reply, int status, net::Headers headers, std::string body) {
  reply.exchange->Respond(status, std::move(headers), std::move(body));
}

void Relay(const Call& call, net::HttpOrigin backend, net::HttpClientRequest request,
           std::unique_ptr<RelayPolicy> policy) {
  const FaceContext& face = call.face;
  const Reply& reply = call.reply;
  const size_t body_bytes =
      request.streamed_body
          ? std::min(request.streamed_body->length.value_or(UINT64_MAX), kRelayUploadBytes)
          : request.body.size();
  if (const Result<Done> held = call.ticket->Hold(kRelayBytes + body_bytes); !held.ok())
    return reply.SendError(held.error());
  const std::shared_ptr<net::ConnectionBound>& bound = face.options.connections;
  if (bound != nullptr && !bound->Take())
    return reply.SendError(TooManyRequests("Too many connections, please try again later."));
  // A backend believes these from us. The x-remote- ones are our own by now (forwarding.h).
  const net::Headers given = std::exchange(request.headers, {});
  for (const auto& [name, value] : given.fields()) {
    if (name.starts_with("x-remote-") ||
        !IsFrontProxyHeader(face.options.authentication.front_proxy, name))
      request.headers.Add(name, value);
  }
  const auto relayed = std::make_shared<RelayedRequest>(reply, call.ticket, std::move(policy));
  if (bound != nullptr) relayed->CountFor(bound, call.info.user->name);
  relayed->Start(std::move(backend), std::move(request));
}

bool IsRedirect(int status, const net::Headers& headers) {
  return status >= 300 && status < 400 && headers.Has("location");
}

}  // namespace pintle::server::kube
