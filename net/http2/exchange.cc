#include "net/http2/exchange.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/check.h"
#include "net/http/http_text.h"
#include "net/io/concat.h"

namespace pintle::net {

namespace {

std::unique_ptr<HttpRequest> RequestOfHead(const Http2Request& head, const PeerIdentity& peer) {
  auto request = std::make_unique<HttpRequest>();
  SplitTarget(head.path, request->path, request->query);
  request->method = head.method;
  request->headers = head.headers;
  if (!head.content_type.empty()) request->headers.Add("content-type", head.content_type);
  request->peer = peer.address;
  request->secure = peer.secure;
  request->certificate = peer.certificate;
  return request;
}

}  // namespace

Http2Exchange::Http2Exchange(Http2Stream& stream, SessionHost& host, HttpHandler& handler,
                             size_t max_body_bytes, const AnswerLargeBody& answer_large_body)
    : Http2Answer(stream, host),
      handler_(handler),
      max_body_bytes_(max_body_bytes),
      answer_large_body_(answer_large_body),
      request_(RequestOfHead(stream.request(), *host.peer())),
      description_(Concat(request_->method, " ", request_->path)),
      content_length_(stream.request().content_length),
      head_only_(request_->method == "HEAD") {}

void Http2Exchange::Dispatch() {
  if (upload_ == nullptr && stream_ != nullptr) stream_->ForgetRequest();
  const std::unique_ptr<HttpRequest> request = std::move(request_);
  handler_.Handle(std::move(*request), SharedAs<Http2Exchange>());
}

void Http2Exchange::Begin(bool over_limit, const StreamsBody& streams_body) {
  if (over_limit) return Refuse(stream_->backlog().heads.http_status());
  if (request_->method == "CONNECT") return Refuse(405);
  if (!stream_->has_body()) return;
  if (content_length_ != 0 && streams_body && streams_body(*request_)) {
    request_->streamed_body = StreamedBody{content_length_};
    upload_ = std::make_unique<Upload>();
    // Never at once, since the stream does not know its user before this returns.
    return OnRoom(0, [this] { Dispatch(); });
  }
  stream_->SetDeadline(kBodyTimeout);
  stream_->SendContinueIfExpected();
  if (content_length_.value_or(0) > BacklogPart::kShareBytes)
    stream_->backlog().Identify(*request_);
}

std::shared_ptr<Account> Http2Exchange::account() const {
  return stream_ == nullptr ? nullptr : stream_->backlog().account();
}

void Http2Exchange::AssignConnection(const std::shared_ptr<Account>& account) {
  if (stream_ != nullptr) stream_->backlog().AssignTo(account);
}

std::string Http2Exchange::Describe() const { return description_; }

void Http2Exchange::Fail() {
  if (ended_ || stream_ == nullptr) return;
  if (!stream_->head_sent()) return Refuse(500);
  ended_ = true;
  stream_->Reset(Http2Error::kInternalError);
}

void Http2Exchange::Refuse(int status) {
  if (stream_ != nullptr && stream_->head_sent()) return Fail();
  request_.reset();
  Headers headers;
  headers.Add("content-type", "text/plain; charset=utf-8");
  if (status == 429) headers.Add("retry-after", "1");
  Respond(status, std::move(headers), PlainErrorBody(status));
}

void Http2Exchange::RefuseBody() {
  const auto answer =
      answer_large_body_ ? answer_large_body_(*request_, body_bytes_) : std::nullopt;
  if (!answer.has_value()) return Refuse(413);
  Headers headers;
  headers.Add("content-type", answer->content_type);
  Respond(answer->status, std::move(headers), answer->text);
}

void Http2Exchange::SendHead(int status, const Headers& headers, const std::string& length,
                             bool last) {
  const std::string status_text = std::to_string(status);
  std::vector<std::string> values;  // made safe; kept until submitted
  values.reserve(headers.fields().size());
  std::vector<Http2Field> fields;
  fields.reserve(headers.fields().size() + 3);
  fields.emplace_back(":status", status_text);
  for (const auto& [name, value] : headers.fields()) {
    if (IsSessionHeader(name)) continue;
    values.push_back(SafeHeaderValue(value));
    fields.emplace_back(name, values.back());
  }
  fields.emplace_back("date", HttpDate());
  if (!length.empty()) fields.emplace_back("content-length", length);
  stream_->SendHead(fields, last);
}

void Http2Exchange::Respond(int status, Headers headers, std::string body) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return;
  ended_ = true;
  const bool bodiless = head_only_ || StatusForbidsBody(status) || body.empty();
  const std::string length =
      StatusForbidsBody(status) ? std::string() : std::to_string(body.size());
  SendHead(status, headers, length, bodiless);
  if (bodiless) return;
  stream_->BeginAnswer();
  stream_->Write(std::move(body));
  stream_->End({});
}

void Http2Exchange::Start(int status, Headers headers) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return;
  ended_ = head_only_;
  SendHead(status, headers, SafeHeaderValue(headers.Get("content-length")), head_only_);
}

bool Http2Exchange::Write(std::string chunk) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return false;
  stream_->Write(std::move(chunk));
  return true;
}

bool Http2Exchange::WritePieces(ByteQueue chunk) {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return false;
  stream_->Write(std::move(chunk));
  return true;
}

void Http2Exchange::Finish() {
  assert(executor_.OnThread());
  if (ended_ || stream_ == nullptr) return;
  ended_ = true;
  stream_->End({});
}

void Http2Exchange::ReadBody(BodyReader reader) {
  assert(executor_.OnThread());
  PINTLE_CHECK(upload_ != nullptr && !upload_->reader.on_piece, "no body waits to be read");
  if (stream_ == nullptr) return;
  upload_->reader = std::move(reader);
  stream_->SendContinueIfExpected();
  SetReadingPaused(false);
}

void Http2Exchange::SetReadingPaused(bool paused) {
  if (upload_ == nullptr || !upload_->reader.on_end) return;
  if (!std::exchange(upload_->is_paused, paused) || paused) return;
  // Later, so that the handler is not entered twice.
  Post([this] {
    DeliverUpload();
    if (stream_ != nullptr) stream_->DataConsumed();
  });
}

// In slices, so that what the handler has no room for stays charged to the client.
void Http2Exchange::DeliverUpload() {
  constexpr size_t kSliceBytes = size_t{64} << 10;
  Upload& upload = *upload_;
  while (!ended_ && !upload.is_paused && !upload.unread.empty()) {
    std::string slice = upload.unread.size() <= kSliceBytes ? std::exchange(upload.unread, {})
                                                            : upload.unread.substr(0, kSliceBytes);
    upload.unread.erase(0, slice.size());
    Invoke([&] { upload.reader.on_piece(std::move(slice)); });
  }
  if (ended_ || !upload.is_complete || !upload.unread.empty()) return;
  if (auto on_end = std::exchange(upload.reader.on_end, nullptr)) Invoke([&on_end] { on_end(); });
}

void Http2Exchange::OnShutdown(absl::AnyInvocable<void()> callback) {
  on_shutdown_ = std::move(callback);
  if (stream_ != nullptr && stream_->is_shutting_down()) OnSessionShutdown();
}

void Http2Exchange::OnSessionShutdown() {
  if (on_shutdown_) Post(std::exchange(on_shutdown_, nullptr));
}

void Http2Exchange::OnStreamData(std::string_view bytes) {
  if (ended_) return;
  if (upload_ != nullptr) {
    upload_->unread.append(bytes);
    return DeliverUpload();
  }
  body_bytes_ += bytes.size();
  if (body_bytes_ > kReadOn * max_body_bytes_) return RefuseBody();
  if (body_bytes_ > max_body_bytes_) {
    std::string().swap(request_->body);
  } else {
    request_->body.append(bytes);
  }
}

size_t Http2Exchange::held_bytes() const {
  if (ended_) return 0;
  if (upload_ != nullptr) return upload_->unread.size();
  return request_ == nullptr ? 0 : request_->body.size();
}

bool Http2Exchange::WantsData() const {
  return upload_ == nullptr || ended_ || (!upload_->is_paused && upload_->unread.empty());
}

size_t Http2Exchange::missing_bytes() const {
  if (ended_ || upload_ != nullptr || body_bytes_ > max_body_bytes_) return 0;
  // A body of unknown length counts as small until it is not.
  const uint64_t guess =
      body_bytes_ < BacklogPart::kShareBytes ? BacklogPart::kShareBytes : UINT64_MAX;
  return std::min<uint64_t>(content_length_.value_or(guess), max_body_bytes_ + 1) - body_bytes_;
}

void Http2Exchange::OnStreamEnd() {
  if (stream_ != nullptr) stream_->ClearDeadline();
  if (ended_) return;
  if (upload_ != nullptr) {
    upload_->is_complete = true;
    return DeliverUpload();
  }
  if (body_bytes_ > max_body_bytes_) return RefuseBody();
  const auto handle = [this] { Dispatch(); };
  if (HasRoom(0)) return Invoke(handle);
  OnRoom(0, handle);
}

void Http2Exchange::OnStreamClose() {
  stream_ = nullptr;
  ended_ = true;
  if (upload_ != nullptr) *upload_ = {};
  RunAndDropCallbacks();
}

}  // namespace pintle::net
