#include "server/etcd/http/gateway_call.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "net/grpc/grpc_framing.h"
#include "server/etcd/errors.h"
#include "server/etcd/http/gateway.h"
#include "server/etcd/http/gateway_json.h"
#include "server/etcd/http/http_replies.h"
#include "server/etcd/http/json_request.h"

namespace pintle::server::etcd {
namespace {

absl::string_view ToAbsl(std::string_view text) { return {text.data(), text.size()}; }

constexpr std::string_view kMetadataPrefix = "grpc-metadata-";

net::Headers MetadataOf(const net::HttpRequest& request) {
  net::Headers metadata;
  for (const auto& [name, value] : request.headers.fields()) {
    if (name == "authorization") metadata.Add(name, value);
    if (name.starts_with(kMetadataPrefix)) {
      metadata.Add(name.substr(kMetadataPrefix.size()), value);
    }
  }
  return metadata;
}

// As the proxy that etcd uses reads it.
std::string SocketToken(const net::Headers& headers) {
  constexpr std::string_view kBearer = "Bearer,";
  constexpr std::string_view kCookie = "token=";
  const std::string_view protocols = headers.Get("sec-websocket-protocol");
  if (const size_t at = protocols.find(kBearer); at != std::string_view::npos) {
    return std::string(absl::StripAsciiWhitespace(ToAbsl(protocols.substr(at + kBearer.size()))));
  }
  for (const auto cookie : absl::StrSplit(ToAbsl(headers.Get("cookie")), ';')) {
    const absl::string_view pair = absl::StripAsciiWhitespace(cookie);
    if (absl::StartsWith(pair, ToAbsl(kCookie))) return std::string(pair.substr(kCookie.size()));
  }
  return {};
}

net::Headers AnswerHeaders() {
  net::Headers headers = PlainHeaders("application/json");
  headers.Add("grpc-metadata-content-type", "application/grpc");
  return headers;
}

void RespondBadOffer(net::HttpExchange& exchange) {
  net::Headers headers = NoSniffHeaders();
  headers.Add("sec-websocket-version", "13");
  exchange.Respond(400, std::move(headers), "Bad Request\n");
}

}  // namespace

std::string GatewayCall::ErrorBody(const absl::Status& status) {
  const std::string text = QuoteJson(std::string(status.message()));
  return absl::StrCat("{\"error\":", text, ",\"code\":", status.raw_code(), ",\"message\":", text,
                      "}");
}

void GatewayCall::RespondError(net::HttpExchange& exchange, const absl::Status& status) {
  net::Headers headers = PlainHeaders("application/json");
  if (status.code() == absl::StatusCode::kUnauthenticated) {
    headers.Add("www-authenticate", std::string(status.message()));
  }
  exchange.Respond(HttpStatusOfGrpc(status.raw_code()), std::move(headers), ErrorBody(status));
}

void GatewayCall::RespondErrorBySocket(net::HttpExchange& exchange, const absl::Status& status) {
  if (!exchange.Upgrade({}, [](const std::string&) {})) return RespondBadOffer(exchange);
  exchange.Write(ErrorBody(status));
  exchange.Finish();
}

// Held to the limit of the wire, which a call from inside does not pass.
absl::StatusOr<std::string> GatewayCall::ReadMessage(std::string_view json) const {
  absl::StatusOr<std::string> message = JsonToBytes(*method_.input_type(), json);
  if (message.ok() && message->size() > most_message_bytes_) {
    return ErrMessageTooLarge(message->size(), most_message_bytes_);
  }
  return message;
}

absl::StatusOr<std::vector<std::string>> GatewayCall::ReadMessages(std::string_view body) const {
  std::vector<std::string> messages;
  std::string_view json;
  while (true) {
    PINTLE_ASSIGN_OR_RETURN(const bool found, NextJson(body, json));
    if (!found) break;
    PINTLE_ASSIGN_OR_RETURN(messages.emplace_back(), ReadMessage(json));
    if (!method_.client_streaming()) break;  // as etcd, which reads no further
    // etcd ignores whatever follows a stream's last valid request. Here that may not hide one.
    if (body.find('{') == std::string_view::npos) break;
  }
  if (messages.empty() && !method_.client_streaming()) messages.emplace_back();
  return messages;
}

void GatewayCall::Begin(const net::GrpcRouter& router, const net::HttpRequest& request) {
  absl::StatusOr<std::vector<std::string>> messages = ReadMessages(request.body);
  if (!messages.ok()) return RespondError(*exchange_, messages.status());
  const std::string_view timeout = request.headers.Get("grpc-timeout");
  const auto limit =
      timeout.empty() ? std::optional(absl::InfiniteDuration()) : net::ParseGrpcTimeout(timeout);
  if (!limit.has_value()) {
    return RespondError(
        *exchange_, absl::InvalidArgumentError("invalid grpc-timeout: " + std::string(timeout)));
  }
  Open(router, MetadataOf(request), request);
  if (*limit != absl::InfiniteDuration()) {
    deadline_ = exchange_->executor().After(*limit, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->OnTimeout();
    });
  }
  for (std::string& message : *messages) call_->Message(std::move(message));
  call_->HalfClose();
}

void GatewayCall::BeginWebSocket(const net::GrpcRouter& router, const net::HttpRequest& request) {
  net::Headers headers;
  if (request.headers.Get("sec-websocket-protocol").starts_with("Bearer")) {
    headers.Add("sec-websocket-protocol", "Bearer");
  }
  socket_ = exchange_->Upgrade(std::move(headers), [weak = weak_from_this()](std::string text) {
    if (const auto self = weak.lock()) self->TakeFromSocket(text);
  });
  if (!socket_) return RespondBadOffer(*exchange_);
  started_ = true;
  net::Headers metadata = MetadataOf(request);
  if (const std::string token = SocketToken(request.headers); !token.empty()) {
    metadata.Add("token", token);
  }
  Open(router, std::move(metadata), request);
}

void GatewayCall::TakeFromSocket(std::string_view text) {
  if (closed_ || asked_) return;
  const std::shared_ptr<LocalCall> call = call_;
  if (const absl::Status taken = TakePiece(text); !taken.ok()) {
    call->Cancel();
    OnEnd(taken);
  } else if (asked_) {
    call->HalfClose();
  }
}

absl::Status GatewayCall::TakePiece(std::string_view text) {
  PINTLE_RETURN_IF_ERROR(pieces_.Add(text));
  PINTLE_RETURN_IF_ERROR(pieces_.Add("\n"));
  std::string_view json;
  while (!closed_ && !asked_) {
    PINTLE_ASSIGN_OR_RETURN(const bool found, pieces_.Next(json));
    if (!found) break;
    PINTLE_ASSIGN_OR_RETURN(std::string message, ReadMessage(json));
    call_->Message(std::move(message));
    asked_ = !method_.client_streaming();  // as etcd, which reads no further
  }
  return absl::OkStatus();
}

void GatewayCall::Open(const net::GrpcRouter& router, net::Headers metadata,
                       const net::HttpRequest& request) {
  exchange_->OnClose([self = shared_from_this()] { self->Close(); });
  exchange_->OnDrain([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && self->call_ != nullptr) self->call_->Drained();
  });
  LocalCallOptions options{.metadata = std::move(metadata), .peer = request.peer};
  if (request.certificate != nullptr && request.certificate->refusal.empty())
    options.certificate_name = request.certificate->common_name;
  options.counted = true;
  options.on_message = [self = shared_from_this()](const std::string& bytes) {
    self->OnMessage(bytes);
  };
  options.on_end = [self = shared_from_this()](const absl::Status& status) { self->OnEnd(status); };
  if (method_.name() == "Watch") {
    options.on_part = [self = shared_from_this()](const std::string& bytes) {
      self->StreamPart(bytes, /*is_last=*/false);
    };
  }
  options.outer = exchange_;
  options.on_backpressure = [exchange = exchange_](bool on) { exchange->SetReadingPaused(on); };
  const std::string path = absl::StrCat("/", method_.service()->full_name(), "/", method_.name());
  call_ = LocalCall::Begin(router, path, exchange_->executor(), std::move(options));
}

void GatewayCall::OnMessage(const std::string& bytes) {
  if (partial_ != nullptr) return StreamPart(bytes, /*is_last=*/true);
  if (!method_.server_streaming()) {
    answer_ = bytes;
    return;
  }
  absl::StatusOr<std::string> json = BytesToJson(*method_.output_type(), bytes);
  if (!json.ok()) return OnEnd(json.status());
  Stream(absl::StrCat("{\"result\":", *json, "}"));
}

void GatewayCall::StreamPart(const std::string& bytes, bool is_last) {
  if (closed_) return;
  std::string json;
  if (partial_ == nullptr) {
    partial_ = std::make_unique<JsonTranscoder>(*method_.output_type());
    json = "{\"result\":";
  }
  if (!partial_->Add(bytes, is_last, json))
    return OnEnd(absl::InternalError("the response cannot be converted to JSON"));
  if (is_last) {
    partial_.reset();
    return Stream(std::move(json) + "}");
  }
  exchange_->WritePartial(std::move(json));
}

void GatewayCall::Stream(std::string json) {
  if (!std::exchange(started_, true)) exchange_->Start(200, AnswerHeaders());
  exchange_->Write(socket_ ? std::move(json) : json + "\n");
}

void GatewayCall::OnEnd(const absl::Status& status) {
  if (std::exchange(closed_, true)) return;
  deadline_.reset();
  if (partial_ != nullptr) Stream("");  // left invalid: it must not pass for a whole revision
  const bool streams = method_.server_streaming();
  if (started_ && (streams || !status.ok())) {
    if (!status.ok() && streams) Stream(absl::StrCat("{\"error\":", ErrorBody(status), "}"));
    if (!status.ok() && !streams) Stream(ErrorBody(status));
    return exchange_->Finish();
  }
  if (!status.ok()) return RespondError(*exchange_, status);
  if (streams) return exchange_->Respond(200, AnswerHeaders(), "");
  const absl::StatusOr<std::string> json = BytesToJson(*method_.output_type(), answer_);
  if (!json.ok()) return RespondError(*exchange_, json.status());
  if (!socket_) return exchange_->Respond(200, AnswerHeaders(), *json);
  Stream(*json);
  exchange_->Finish();
}

void GatewayCall::OnTimeout() {
  call_->Cancel();
  OnEnd(absl::DeadlineExceededError("context deadline exceeded"));
}

void GatewayCall::Close() {
  closed_ = true;
  deadline_.reset();
  if (call_ != nullptr) std::exchange(call_, nullptr)->Cancel();
}

}  // namespace pintle::server::etcd
