#include "net/client/grpc_client_session.h"

#include <charconv>
#include <optional>
#include <utility>

#include "net/http/http_text.h"
#include "net/io/concat.h"

namespace pintle::net {
namespace {

constexpr int32_t kClientStreamWindowBytes = 4 << 20;
constexpr int32_t kClientConnectionWindowBytes = 16 << 20;
constexpr size_t kMaxMessageBytes = 0x7fffffff;

int ToInt(std::string_view text) {
  int value = -1;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

// PROTOCOL-HTTP2.md, "HTTP2 Transport Mapping" / "HTTP to gRPC Status Code Mapping".
absl::StatusCode CodeOfHttpStatus(int status) {
  switch (status) {
    case 400:
      return absl::StatusCode::kInternal;
    case 401:
      return absl::StatusCode::kUnauthenticated;
    case 403:
      return absl::StatusCode::kPermissionDenied;
    case 404:
      return absl::StatusCode::kUnimplemented;
    case 429:
    case 502:
    case 503:
    case 504:
      return absl::StatusCode::kUnavailable;
    default:
      return absl::StatusCode::kUnknown;
  }
}

absl::StatusCode CodeOfHttp2Error(Http2Error error) {
  switch (error) {
    case Http2Error::kRefusedStream:
      return absl::StatusCode::kUnavailable;
    case Http2Error::kCancel:
      return absl::StatusCode::kCancelled;
    case Http2Error::kEnhanceYourCalm:
      return absl::StatusCode::kResourceExhausted;
    default:
      return absl::StatusCode::kInternal;
  }
}

struct CallStream final : Http2Connection::Stream {
  explicit CallStream(std::shared_ptr<GrpcClientCall> its_call) : call(std::move(its_call)) {}
  const std::shared_ptr<GrpcClientCall> call;
};

}  // namespace

// What a call wants to know of an answer's head, or of its trailers.
class GrpcAnswer final : public Http2Head {
 public:
  void Add(std::string_view name, std::string_view value) override {
    if (name == ":status") {
      http_status = ToInt(value);
    } else if (name == "grpc-status") {
      grpc_status = ToInt(value);
    } else if (name == "grpc-message") {
      grpc_message = value;
    }
  }
  size_t memory_bytes() const override { return grpc_message ? grpc_message->size() : 0; }

  std::optional<int> http_status;
  std::optional<int> grpc_status;
  std::optional<std::string> grpc_message;
};

// ---- GrpcClientCall ----

GrpcClientCall::GrpcClientCall(std::string call_path, absl::Duration call_timeout,
                               std::string call_token)
    : path_(std::move(call_path)),
      timeout_(call_timeout == absl::InfiniteDuration() ? std::string()
                                                        : FormatGrpcTimeout(call_timeout)),
      token_(std::move(call_token)),
      deframer_(kMaxMessageBytes) {}

void GrpcClientCall::Send(std::string message) {
  if (ended_ || half_closed_) return;
  unsent_.Append(GrpcPrefix(message.size()));
  unsent_.Append(std::move(message));
  if (session_ == nullptr) return;
  session_->connection_.Write(*stream_, unsent_);
  session_->host_.RequestFlush();
}

void GrpcClientCall::HalfClose() {
  half_closed_ = true;
  if (session_ == nullptr) return;
  session_->connection_.End(*stream_);
  session_->host_.RequestFlush();
}

void GrpcClientCall::End(absl::Status status) {
  if (ended_) return;
  GrpcChannel::Done unary = std::move(done);
  absl::AnyInvocable<void(absl::Status)> stream = std::move(callbacks.on_end);
  Cancel();
  if (unary) {
    if (status.ok()) {
      unary(std::move(reply_));
    } else {
      unary(std::move(status));
    }
  } else if (stream) {
    stream(std::move(status));
  }
}

void GrpcClientCall::Cancel() {
  if (std::exchange(ended_, true)) return;
  deadline.reset();
  if (session_ == nullptr) return;
  session_->connection_.Reset(*stream_, Http2Error::kCancel);
  session_->host_.RequestFlush();
}

void GrpcClientCall::OnHead(const GrpcAnswer& answer) {
  http_status_ = answer.http_status.value_or(http_status_);
  grpc_status_ = answer.grpc_status.value_or(grpc_status_);
  if (answer.grpc_message.has_value()) grpc_message_ = *answer.grpc_message;
}

void GrpcClientCall::OnMessage(std::string message) {
  if (!done) {
    if (callbacks.on_message) callbacks.on_message(std::move(message));
    return;
  }
  if (std::exchange(has_reply_, true)) {
    End(absl::InternalError("cardinality violation: expected <EOF> for non server-streaming RPCs"));
  } else {
    reply_ = std::move(message);
  }
}

absl::Status GrpcClientCall::Outcome(Http2Error error) const {
  if (grpc_status_ == 0) {
    if (done && !has_reply_) return absl::InternalError("cardinality violation: no reply message");
    return absl::OkStatus();
  }
  if (grpc_status_ > 0) {
    const int code =
        grpc_status_ <= 16 ? grpc_status_ : static_cast<int>(absl::StatusCode::kUnknown);
    return absl::Status(static_cast<absl::StatusCode>(code), DecodeGrpcMessage(grpc_message_));
  }
  if (http_status_ != 0 && http_status_ != 200) {
    return absl::Status(CodeOfHttpStatus(http_status_),
                        Concat("unexpected HTTP status code received from server: ", http_status_,
                               " (", ReasonPhrase(http_status_), ")"));
  }
  if (error == Http2Error::kNoError)
    return absl::InternalError("server closed the stream without sending trailers");
  return absl::Status(
      CodeOfHttp2Error(error),
      Concat("stream terminated by RST_STREAM with error code: ", Http2ErrorName(error)));
}

// ---- GrpcClientSession ----

GrpcClientSession::GrpcClientSession(SessionHost& host, const std::string& authority)
    : host_(host),
      authority_(authority),
      connection_(*this, {.is_server = false,
                          .stream_window_bytes = kClientStreamWindowBytes,
                          .connection_window_bytes = kClientConnectionWindowBytes}) {}

void GrpcClientSession::Submit(std::shared_ptr<GrpcClientCall> call) {
  if (connection_.MayOpen()) return Open(call);
  if (waiting_.size() < kMostWaitingCalls) return waiting_.push_back(std::move(call));
  call->End(absl::UnavailableError("too many calls are waiting for the connection"));
}

void GrpcClientSession::Open(const std::shared_ptr<GrpcClientCall>& call) {
  absl::InlinedVector<Http2Field, 9> head = {
      {":method", "POST"},
      {":scheme", host_.peer()->secure ? "https" : "http"},
      {":path", call->path_},
      {":authority", authority_},
      {"content-type", "application/grpc"},
      {"user-agent", "pintle"},
      {"te", "trailers"},
  };
  if (!call->timeout_.empty()) head.emplace_back("grpc-timeout", call->timeout_);
  if (!call->token_.empty()) head.emplace_back("token", call->token_);
  for (const auto& [name, value] : call->metadata.fields()) head.emplace_back(name, value);
  Http2Connection::Stream* stream = connection_.Open(std::make_unique<CallStream>(call), head);
  if (stream == nullptr) {  // a new connection has new numbers
    draining_ = true;
    return call->End(absl::UnavailableError("the connection has run out of stream IDs"));
  }
  call->session_ = this;
  call->stream_ = stream;
  connection_.Write(*stream, call->unsent_);
  if (call->half_closed_) connection_.End(*stream);
  host_.RequestFlush();
}

std::shared_ptr<Http2Head> GrpcClientSession::MakeHead() { return std::make_shared<GrpcAnswer>(); }

void GrpcClientSession::OnHead(Http2Connection::Stream& stream,
                               std::shared_ptr<const Http2Head> head) {
  static_cast<CallStream&>(stream).call->OnHead(static_cast<const GrpcAnswer&>(*head));
}

void GrpcClientSession::OnData(Http2Connection::Stream& stream, std::string_view bytes) {
  connection_.Consume(stream, bytes.size());
  GrpcClientCall& call = *static_cast<CallStream&>(stream).call;
  std::string message;
  while (!call.ended()) {
    switch (call.deframer_.Next(bytes, message)) {
      case GrpcDeframer::Result::kNeedMore:
        return;
      case GrpcDeframer::Result::kMessage:
        call.OnMessage(std::move(message));
        break;
      case GrpcDeframer::Result::kError:
        return call.End(call.deframer_.error());
    }
  }
}

// And begins those which have waited for their place.
void GrpcClientSession::EndClosedCalls() {
  if (connection_.has_ended()) TellEnded();
  while (!failed_ && !waiting_.empty() && connection_.MayOpen()) {
    const std::shared_ptr<GrpcClientCall> call = std::move(waiting_.front());
    waiting_.pop_front();
    if (!call->ended()) Open(call);
  }
}

void GrpcClientSession::TellEnded() {
  Http2Connection::EndedStreams ended = connection_.TakeEnded();
  for (const Http2Connection::Ended& each : ended) {
    GrpcClientCall& call = *static_cast<CallStream&>(*each.stream).call;
    call.session_ = nullptr;
    call.stream_ = nullptr;
    call.End(call.Outcome(each.error));
    call.callbacks = {};  // what they hold may hold the call
  }
  connection_.Recycle(std::move(ended));
}

void GrpcClientSession::Receive(std::string_view bytes) {
  if (failed_) return;
  connection_.Receive(bytes);
  EndClosedCalls();
}

void GrpcClientSession::Produce(std::string& out, size_t limit_bytes) {
  if (!failed_) connection_.Produce(out, limit_bytes);
  EndClosedCalls();
}

void GrpcClientSession::Shutdown() {
  draining_ = true;
  connection_.Goaway();
}

std::vector<std::shared_ptr<GrpcClientCall>> GrpcClientSession::AllCalls() {
  std::vector<std::shared_ptr<GrpcClientCall>> calls(waiting_.begin(), waiting_.end());
  connection_.ForEach([&calls](Http2Connection::Stream& stream) {
    calls.push_back(static_cast<CallStream&>(stream).call);
  });
  return calls;
}

void GrpcClientSession::EndAll(const absl::Status& status) {
  for (const std::shared_ptr<GrpcClientCall>& call : AllCalls()) call->End(status);
}

void GrpcClientSession::Broken(std::string_view why) {
  failed_ = true;
  EndAll(absl::UnavailableError(Concat(
      "connection error: desc = \"transport: authentication handshake failed: ", why, "\"")));
}

void GrpcClientSession::Closed() {
  failed_ = true;
  EndClosedCalls();
  const std::vector<std::shared_ptr<GrpcClientCall>> calls = AllCalls();
  connection_.CloseAll();
  waiting_.clear();
  for (const std::shared_ptr<GrpcClientCall>& call : calls) {
    call->session_ = nullptr;
    call->stream_ = nullptr;
  }
  for (const std::shared_ptr<GrpcClientCall>& call : calls) {
    call->End(absl::UnavailableError("error reading from server: EOF"));
    call->callbacks = {};
  }
  EndClosedCalls();
}

}  // namespace pintle::net
