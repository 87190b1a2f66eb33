#include "net/grpc/grpc_server_call.h"

#include <cassert>
#include <utility>

#include "net/io/concat.h"

namespace pintle::net {
namespace {

constexpr Http2Field kHead[] = {{":status", "200"}, {"content-type", "application/grpc"}};

constexpr Http2Field kOkTrailers[] = {{"grpc-status", "0"}};

Http2Trailers StatusTrailers(const absl::Status& status) {
  Http2Trailers trailers;
  trailers.emplace_back("grpc-status", std::to_string(static_cast<int>(status.code())));
  const std::string_view message(status.message().data(), status.message().size());
  if (!message.empty()) trailers.emplace_back("grpc-message", EncodeGrpcMessage(message));
  return trailers;
}

// `prefix`: "/package.Service/".
template <typename Methods>
bool HasService(const Methods& methods, std::string_view prefix) {
  const auto first = methods.lower_bound(prefix);
  return first != methods.end() && first->first.starts_with(prefix);
}

// Null: there is no such method.
GrpcMethodStats* StatsOf(const GrpcRouter* router, const std::string& path) {
  if (router == nullptr) return nullptr;
  if (const auto unary = router->unary().find(path); unary != router->unary().end())
    return unary->second.stats.get();
  const auto stream = router->stream().find(path);
  return stream == router->stream().end() ? nullptr : stream->second.stats.get();
}

}  // namespace

absl::Status GrpcMethods::Unknown(std::string_view path) const {
  const size_t slash = path.rfind('/');
  if (path.size() < 2 || path[0] != '/' || slash == 0) {
    return absl::UnimplementedError(Concat("malformed method name: \"", path, "\""));
  }
  const std::string_view service = path.substr(1, slash - 1);
  const std::string_view method = path.substr(slash + 1);
  const bool known = router != nullptr && (HasService(router->unary(), path.substr(0, slash + 1)) ||
                                           HasService(router->stream(), path.substr(0, slash + 1)));
  if (!known) {
    return absl::UnimplementedError(Concat("unknown service ", service));
  }
  return absl::UnimplementedError(Concat("unknown method ", method, " for service ", service));
}

GrpcServerCall::GrpcServerCall(Http2Stream& stream, SessionHost& host, const GrpcMethods& methods,
                               size_t max_message_bytes)
    : Http2Answer(stream, host),
      peer_(host.peer()),
      methods_(methods),
      request_(stream.shared_request()),
      deframer_(max_message_bytes) {}

void GrpcServerCall::Begin(bool over_limit) {
  unary_ = static_cast<const GrpcEntry<UnaryMethod>*>(request_->route);
  absl::Status status = unary_ != nullptr ? ReadTimeout() : ReadHead();
  if (status.ok() && over_limit) {
    unserved_ = StatsOf(methods_.router, request_->path);
    status = absl::ResourceExhaustedError("too many concurrent calls on this connection");
  }
  if (status.ok() && unary_ == nullptr) status = FindMethod(request_->path);
  if (!status.ok()) return Finish(status);
  if (unary_ == nullptr) StartDeadline();
}

absl::Status GrpcServerCall::ReadHead() {
  if (request_->method != "POST") {
    return absl::InternalError(Concat("http2Server.operateHeaders parsed a :method field \"",
                                      request_->method, "\" which should be POST"));
  }
  const absl::StatusOr<GrpcEncoding> encoding = GrpcEncodingOf(metadata().Get("grpc-encoding"));
  if (!encoding.ok()) return encoding.status();
  deframer_.set_encoding(*encoding);
  return ReadTimeout();
}

absl::Status GrpcServerCall::ReadTimeout() {
  const std::string_view timeout = stream_->varied_value();
  if (timeout.empty()) return absl::OkStatus();
  const std::optional<absl::Duration> parsed = ParseGrpcTimeout(timeout);
  if (!parsed.has_value()) {
    return absl::InternalError(Concat("malformed grpc-timeout: \"", timeout, "\""));
  }
  timeout_ = *parsed;
  return absl::OkStatus();
}

absl::Status GrpcServerCall::FindMethod(const std::string& path) {
  if (methods_.router == nullptr) return methods_.Unknown(path);
  if (const auto unary = methods_.router->unary().find(path);
      unary != methods_.router->unary().end()) {
    unary_ = &unary->second;
    if (!metadata().Has("grpc-encoding")) request_->route = unary_;  // ReadHead has nothing to do
    return absl::OkStatus();
  }
  const auto stream = methods_.router->stream().find(path);
  if (stream == methods_.router->stream().end()) return methods_.Unknown(path);
  stats_.Begin(*stream->second.stats);
  Invoke([&] { handler_ = stream->second(SharedAs<GrpcServerCall>()); });
  return absl::OkStatus();
}

void GrpcServerCall::StartDeadline() {
  if (timeout_ == absl::InfiniteDuration() || ended_ || stream_ == nullptr) return;
  stream_->SetDeadline(std::exchange(timeout_, absl::InfiniteDuration()));
}

void GrpcServerCall::OnDeadline() {
  const auto self = shared_from_this();
  if (stream_ == nullptr) return;
  if (ended_ || stream_->unsent_bytes() > 0) {
    EndStats(absl::StatusCode::kDeadlineExceeded);
    stream_->Reset(Http2Error::kCancel);  // the client does not read: a status would wait behind
                                          // the rest for ever
  } else {
    Finish(absl::DeadlineExceededError("context deadline exceeded"));
  }
  Release();
}

bool GrpcServerCall::Send(std::string message) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return false;
  Queue(std::move(message));
  return true;
}

bool GrpcServerCall::SendFramed(std::string messages, size_t count) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return false;
  if (!stream_->head_sent()) SendHead();
  // A message in several parts has its prefix deducted from the last one.
  stats_.Sent(messages.size() - std::min(messages.size(), count * kGrpcPrefixBytes), count);
  stream_->Write(std::move(messages));
  return true;
}

void GrpcServerCall::Queue(std::string message) {
  if (!stream_->head_sent()) SendHead();
  stats_.Sent(message.size());
  stream_->Write(GrpcPrefix(message.size()));
  stream_->Write(std::move(message));
}

void GrpcServerCall::SendHead() { stream_->SendHead(kHead, /*last=*/false); }

void GrpcServerCall::Finish(const absl::Status& status) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return;
  ended_ = true;
  EndStats(status.code());
  Http2Trailers trailers = StatusTrailers(status);
  if (stream_->head_sent()) return stream_->End(std::move(trailers));
  absl::InlinedVector<Http2Field, 4> fields(std::begin(kHead), std::end(kHead));
  fields.insert(fields.end(), trailers.begin(), trailers.end());
  stream_->SendHead(fields, /*last=*/true);
}

void GrpcServerCall::Reply(std::string&& message) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return;
  ended_ = true;
  const auto prefix = GrpcPrefixBytes(message.size());
  const size_t bytes = message.size();
  if (stream_->SendWhole(kHead, {prefix.data(), prefix.size()}, message, kOkTrailers)) {
    stats_.Sent(bytes);
  } else {
    stream_->BeginAnswer();
    // A reused buffer may be much larger than the budget would count.
    Queue(message.size() < kHttp2FrameBytes ? std::string(message) : std::move(message));
    stream_->End({{"grpc-status", "0"}});
  }
  EndStats(absl::StatusCode::kOk);
}

void GrpcServerCall::ResumeRequests() {
  assert(executor_.OnThread());
  if (!std::exchange(paused_, false)) return;
  Post([this] { DeliverBuffered(); });
}

void GrpcServerCall::DeliverBuffered() {
  if (ended_ || paused_) return;
  const std::string buffered = std::exchange(undelivered_, {});
  OnStreamData(buffered);
  if (std::exchange(end_undelivered_, false)) OnStreamEnd();
  if (stream_ != nullptr) stream_->DataConsumed();
}

void GrpcServerCall::OnStreamData(std::string_view bytes) {
  if (unary_ != nullptr && !unary_begun_ && !ended_ && !request_->content_length.has_value()) {
    if (const auto message = deframer_.Whole(bytes); message.has_value() && HasRoom(0)) {
      unary_begun_ = true;
      return CallUnary(*message);
    }
  }
  if (undelivered_.empty()) Deliver(bytes);
  if (!ended_ && !unary_begun_) undelivered_.append(bytes);
}

// Takes messages from the front of `bytes` for as long as the service wants them.
void GrpcServerCall::Deliver(std::string_view& bytes) {
  std::string message;
  while (!ended_ && !unary_begun_ && !paused_) {
    switch (deframer_.Next(bytes, message)) {
      case GrpcDeframer::Result::kNeedMore:
        return;
      case GrpcDeframer::Result::kMessage:
        OnMessage(std::move(message));
        break;
      case GrpcDeframer::Result::kError:
        return Finish(deframer_.error());
    }
  }
}

void GrpcServerCall::OnMessage(std::string message) {
  if (unary_ == nullptr) {
    stats_.Received(message.size());
    if (handler_ != nullptr) Invoke([&] { handler_->OnMessage(std::move(message)); });
    return;
  }
  unary_begun_ = true;
  unary_request_ = std::move(message);
  // A wrong content-length shows only at the end of the stream, and must prevent the call.
  if (request_->content_length.has_value()) return StartDeadline();
  CallUnaryWithRoom();
}

void GrpcServerCall::CallUnaryWithRoom() {
  const auto call = [this] { CallUnary(std::exchange(unary_request_, {})); };
  if (HasRoom(0)) return call();
  unserved_ = unary_->stats.get();
  OnRoom(0, call);
  StartDeadline();
}

void GrpcServerCall::CallUnary(std::string_view request) {
  unserved_ = nullptr;
  stats_.Begin(*unary_->stats);
  stats_.Received(request.size());
  Invoke([&] { (*unary_)(request, SharedAs<GrpcServerCall>()); });
  StartDeadline();  // not needed by what was answered at once
}

void GrpcServerCall::OnStreamEnd() {
  if (ended_) return;
  if (!WantsData()) {
    end_undelivered_ = true;
    return;
  }
  if (deframer_.mid_message()) return Finish(absl::InternalError("unexpected EOF"));
  if (unary_ == nullptr) {
    if (handler_ != nullptr) Invoke([this] { handler_->OnHalfClose(); });
  } else if (!unary_begun_) {
    Finish(absl::InternalError(
        "cardinality violation: received no request message from non-client-streaming RPC"));
  } else if (request_->content_length.has_value()) {
    CallUnaryWithRoom();
  }
}

void GrpcServerCall::OnStreamClose() {
  stream_ = nullptr;
  Release();
}

// A call that overload has kept from its method is counted too, or no alert would see it fail.
void GrpcServerCall::EndStats(absl::StatusCode code) {
  if (unserved_ != nullptr) stats_.Begin(*std::exchange(unserved_, nullptr));
  stats_.End(code);
}

// Lets go of the service's side: callbacks and handler hold this call, and would keep it for ever.
void GrpcServerCall::Release() {
  ended_ = true;
  EndStats(absl::StatusCode::kCancelled);
  RunAndDropCallbacks();
  handler_.reset();
  if (!undelivered_.empty()) std::string().swap(undelivered_);
  if (!unary_request_.empty()) std::string().swap(unary_request_);
}

}  // namespace pintle::net
