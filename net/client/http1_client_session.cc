#include "net/client/http1_client_session.h"

#include <utility>

#include "absl/strings/match.h"
#include "base/check.h"
#include "net/http/http_text.h"
#include "net/http/inflate.h"
#include "net/io/concat.h"
#include "net/io/connect_failure.h"

namespace pintle::net {
namespace {

absl::Status MalformedResponse(std::string_view why) {
  return absl::UnavailableError(Concat("malformed HTTP response: ", why));
}

// A target that came from a client must not end the request line.
std::string SafeTarget(std::string_view target) {
  if (target.empty()) return "/";
  std::string safe;
  for (const char& c : target) {
    if (c > ' ' && c < 0x7f) {
      safe += c;
    } else {
      safe += PercentEncode({&c, 1});
    }
  }
  return safe;
}

std::string SerializeHead(const HttpClientRequest& request, const std::string& authority) {
  std::string head = Concat(request.method, " ", SafeTarget(request.target), " HTTP/1.1\r\n");
  if (!request.headers.Has("host")) head += Concat("Host: ", authority, "\r\n");
  for (const auto& [name, value] : request.headers.fields()) {
    if (!IsSessionHeader(name)) head += Concat(name, ": ", SafeHeaderValue(value), "\r\n");
  }
  if (!request.upgrade.empty())
    head += Concat("Connection: Upgrade\r\nUpgrade: ", SafeHeaderValue(request.upgrade), "\r\n");
  const bool takes_body =
      request.method != "GET" && request.method != "HEAD" && request.method != "DELETE";
  if (request.accepts_gzip) head += "Accept-Encoding: gzip\r\n";
  if (const std::optional<StreamedBody>& body = request.streamed_body) {
    head += body->length ? Concat("Content-Length: ", *body->length, "\r\n")
                         : "Transfer-Encoding: chunked\r\n";
  } else if (takes_body || !request.body.empty()) {
    head += Concat("Content-Length: ", request.body.size(), "\r\n");
  }
  head += "\r\n";
  return head;
}

}  // namespace

HttpClient::StreamCallbacks InvokedBy(const std::shared_ptr<Executor>& executor,
                                      HttpClient::StreamCallbacks callbacks) {
  return {.on_head = InvokedBy(executor, std::move(callbacks.on_head)),
          .on_piece = InvokedBy(executor, std::move(callbacks.on_piece)),
          .on_end = InvokedBy(executor, std::move(callbacks.on_end)),
          .on_drain = InvokedBy(executor, std::move(callbacks.on_drain))};
}

void HttpClientCall::End(absl::Status status) {
  if (std::exchange(ended, true)) return;
  timer.reset();
  if (streaming) {
    auto on_end = std::move(callbacks.on_end);
    if (on_end) on_end(std::move(status));
    return;
  }
  HttpClient::Done callback = std::move(done);
  if (!callback) return;
  if (status.ok()) {
    callback(std::move(response));
  } else {
    callback(std::move(status));
  }
}

Http1ClientSession::Http1ClientSession(SessionHost& host, Owner& owner,
                                       const HttpClientOptions& options)
    : host_(host),
      owner_(&owner),
      max_head_bytes_(options.max_head_bytes),
      max_body_bytes_(options.max_body_bytes),
      parser_(Http1Parser::Kind::kResponses, max_head_bytes_) {}

void Http1ClientSession::Begin(std::shared_ptr<HttpClientCall> call, const std::string& authority) {
  call_ = std::move(call);
  call_->session = this;
  ++call_->attempts;
  request_begun_ = answer_begun_ = false;
  interim_bytes_ = 0;
  upload_ = call_->request.streamed_body;
  unsent_.Append(SerializeHead(call_->request, authority));
  unsent_.Append(reused_ ? call_->request.body
                         : std::move(call_->request.body));  // kept for a second attempt
  host_.RequestFlush();
}

void Http1ClientSession::Forget() {
  owner_ = nullptr;
  TakeCall();
  DropUnsent();
}

void Http1ClientSession::DropUnsent() {
  over_ = true;
  unsent_.Clear();
  written_.clear();
}

std::shared_ptr<HttpClientCall> Http1ClientSession::TakeCall() {
  reading_paused_ = false;
  if (call_ != nullptr) call_->session = nullptr;
  return std::exchange(call_, nullptr);
}

void Http1ClientSession::SetReadingPaused(bool paused) {
  reading_paused_ = paused;
  if (!paused) host_.RequestFlush();  // the host checks WantsRead after a flush
}

void Http1ClientSession::Write(std::string bytes) {
  if ((!switched_ && !upload_) || over_ || bytes.empty()) return;
  if (upload_ && upload_->length) {
    // The server would take the surplus for another request of ours.
    PINTLE_CHECK(bytes.size() <= *upload_->length, "a body is longer than its length");
    *upload_->length -= bytes.size();
  } else if (upload_) {
    bytes = Concat(ChunkHead(bytes.size()), bytes, "\r\n");
  }
  written_ += bytes;
  host_.RequestFlush();
}

void Http1ClientSession::EndBody() {
  const std::optional<StreamedBody> upload = std::exchange(upload_, std::nullopt);
  if (!upload || over_) return;
  PINTLE_CHECK(upload->length.value_or(0) == 0, "a body is shorter than its length");
  if (!upload->length) written_ += kEndOfChunks;
  host_.RequestFlush();
}

absl::Status Http1ClientSession::OnHead(Http1Head& head) {
  const std::shared_ptr<HttpClientCall> call = call_;
  if (head.status == 101 && call->request.upgrade.empty())
    return MalformedResponse("an upgrade that was not requested");
  switched_ = head.status == 101;
  interim_ = head.status < 200 && !switched_;
  if (interim_ || call->request.method == "HEAD" || StatusForbidsBody(head.status))
    parser_.SkipBody();
  if (interim_) {
    interim_bytes_ += parser_.head_bytes();
    if (interim_bytes_ > max_head_bytes_) return MalformedResponse("too many 1xx responses");
    return absl::OkStatus();
  }
  keep_alive_ = head.keep_alive && !parser_.body_ends_at_close();
  call->response.status = head.status;
  call->response.headers = std::move(head.headers);
  if (call->streaming && !call->ended) {
    call->timer.reset();
    if (call->callbacks.on_head)
      call->callbacks.on_head(call->response.status, call->response.headers);
  }
  return absl::OkStatus();
}

absl::Status Http1ClientSession::OnBody(std::string_view piece) {
  const std::shared_ptr<HttpClientCall> call = call_;
  if (call->ended) return absl::OkStatus();
  if (call->streaming) {
    if (call->callbacks.on_piece) call->callbacks.on_piece(piece);
    return absl::OkStatus();
  }
  return Keep(*call, piece);
}

absl::Status Http1ClientSession::Keep(HttpClientCall& call, std::string_view piece) const {
  if (call.response.body.size() + piece.size() > max_body_bytes_) {
    return absl::ResourceExhaustedError(
        Concat("the response is larger than ", max_body_bytes_, " bytes"));
  }
  if (call.request.may_keep && !call.request.may_keep(piece.size()))
    return absl::ResourceExhaustedError("no memory is left for the response");
  call.response.body.append(piece);
  return absl::OkStatus();
}

absl::Status Http1ClientSession::Decompress(HttpClientCall& call) const {
  HttpClientResponse& response = call.response;
  if (!call.request.accepts_gzip || response.body.empty() ||
      !absl::EqualsIgnoreCase(std::string(response.headers.Get("content-encoding")), "gzip"))
    return absl::OkStatus();
  const std::string compressed = std::exchange(response.body, {});
  absl::Status status = InflateInPieces(Compression::kGzip, compressed,
                                        [&](std::string_view piece) { return Keep(call, piece); });
  if (!absl::IsDataLoss(status)) return status;
  return MalformedResponse(Concat("gzip: ", std::string(status.message())));
}

void Http1ClientSession::Receive(std::string_view bytes) {
  if (over_) return;
  // A server that speaks unasked, as with a 408 before it closes, is left.
  if (call_ == nullptr || (reused_ && !request_begun_)) {
    DropUnsent();
    return host_.Abort();
  }
  answer_begun_ = true;
  absl::Status status;
  while (status.ok() && call_ != nullptr) {  // a callback may let the call go
    if (switched_) return ReceiveSwitched(bytes);
    switch (parser_.Next(bytes)) {
      case Http1Parser::Event::kNeedMore:
        return;
      case Http1Parser::Event::kHead:
        status = OnHead(parser_.head());
        break;
      case Http1Parser::Event::kBody:
        status = OnBody(parser_.body());
        break;
      case Http1Parser::Event::kEnd:
        if (interim_) break;
        keep_alive_ = keep_alive_ && bytes.empty();
        return Complete();
      case Http1Parser::Event::kMalformed:
        status = MalformedResponse("invalid syntax or framing");
        break;
      case Http1Parser::Event::kHeadTooLarge:
        status = MalformedResponse("the headers are too large");
        break;
    }
  }
  if (!status.ok()) Fail(std::move(status));
}

void Http1ClientSession::ReceiveSwitched(std::string_view bytes) {
  const std::shared_ptr<HttpClientCall> call = call_;
  if (call != nullptr && !call->ended && !bytes.empty() && call->callbacks.on_piece)
    call->callbacks.on_piece(bytes);
}

void Http1ClientSession::Complete() {
  const std::shared_ptr<HttpClientCall> call = TakeCall();
  // The server has not waited for the request, and may never read its rest.
  if (upload_ || unsent_bytes() > 0) {
    DropUnsent();
    host_.Abort();
  } else if (!keep_alive_) {
    over_ = true;
  } else {
    reused_ = true;
    if (owner_ != nullptr) owner_->OnIdle(*this);
  }
  host_.RequestFlush();
  if (call != nullptr) {
    call->End(Decompress(*call));
    call->callbacks = {};  // what they hold may hold the call
  }
}

void Http1ClientSession::Fail(absl::Status status) {
  DropUnsent();
  host_.RequestFlush();
  const std::shared_ptr<HttpClientCall> call = TakeCall();
  if (call == nullptr) return;
  call->End(std::move(status));
  call->callbacks = {};
}

void Http1ClientSession::ReceiveEnd() {
  if (switched_) return Fail(absl::OkStatus());  // the regular end
  if (call_ != nullptr && parser_.body_ends_at_close()) return Complete();
  DropUnsent();
  // A regular close would wait for a blocked write, which the server may never read.
  if (call_ != nullptr) host_.Abort();
}

void Http1ClientSession::Produce(std::string& out, size_t limit_bytes) {
  has_produced_ = true;
  unsent_.Append(std::exchange(written_, {}));
  const bool took = unsent_.Take(out, limit_bytes) > 0;
  request_begun_ = request_begun_ || took;
  if (!took || !unsent_.empty() || call_ == nullptr) return;
  if (!switched_ && !call_->request.streamed_body) return;
  const std::shared_ptr<HttpClientCall> call = call_;
  if (!call->ended && call->callbacks.on_drain) call->callbacks.on_drain();
}

void Http1ClientSession::Broken(std::string_view why) {
  const absl::Status error = absl::UnavailableError(Concat("tls: ", why));
  Fail(has_produced_ ? error : WithConnectFailure(error, ConnectFailure::kTls));
}

void Http1ClientSession::Closed() {
  over_ = true;
  if (call_ == nullptr) return;
  if (answer_begun_ || owner_ == nullptr) return Fail(absl::UnavailableError("unexpected EOF"));
  owner_->OnUnanswered(TakeCall(), reused_, request_begun_);
}

}  // namespace pintle::net
