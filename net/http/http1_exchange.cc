#include "net/http/http1_exchange.h"

#include <cassert>
#include <utility>

#include "base/check.h"
#include "net/http/http_text.h"
#include "net/http/websocket.h"
#include "net/io/concat.h"

namespace pintle::net {

Http1Exchange::Http1Exchange(Http1Session& session, Executor& executor, const HttpRequest& request,
                             bool http_1_0)
    : GuardedExecutor(executor),
      session_(&session),
      description_(request.method + " " + request.path),
      head_only_(request.method == "HEAD"),
      framing_(http_1_0 ? Framing::kNone : Framing::kChunks) {}

void Http1Exchange::Fail() {
  if (session_ == nullptr) return;
  if (framing_ == Framing::kWebSocket) return session_->EndWebSocket(kWebSocketInternalError);
  if (started_) {  // without its last chunk the client knows that the response is incomplete
    session_->keep_alive_ = false;
    return session_->ExchangeDone();
  }
  Headers headers;
  headers.Add("content-type", "text/plain; charset=utf-8");
  Respond(500, std::move(headers), PlainErrorBody(500));
}

void Http1Exchange::Respond(int status, Headers headers, std::string body) {
  assert(OnThread());
  if (session_ == nullptr || started_) return;
  started_ = true;
  const std::string framing =
      StatusForbidsBody(status) ? "" : Concat("Content-Length: ", body.size(), "\r\n");
  session_->SendHead(status, headers, framing);
  if (!head_only_ && !StatusForbidsBody(status)) session_->Queue(std::move(body));
  session_->ExchangeDone();
}

void Http1Exchange::Start(int status, Headers headers) {
  assert(OnThread());
  if (session_ == nullptr || started_) return;
  started_ = true;
  if (const std::string_view length = headers.Get("content-length"); !length.empty()) {
    framing_ = Framing::kNone;
    return session_->SendHead(status, headers,
                              Concat("Content-Length: ", SafeHeaderValue(length), "\r\n"));
  }
  const bool chunked = framing_ == Framing::kChunks;
  if (!chunked) session_->keep_alive_ = false;  // the end of the connection ends the answer
  session_->SendHead(status, headers, chunked ? "Transfer-Encoding: chunked\r\n" : "");
}

bool Http1Exchange::Write(std::string chunk) {
  assert(OnThread());
  if (session_ == nullptr || !started_) return false;
  if (head_only_ || (chunk.empty() && !mid_message_)) return true;  // an empty chunk means the end
  if (framing_ == Framing::kWebSocket) {
    QueueFrame(chunk, /*is_final=*/true);
    return true;
  }
  if (framing_ == Framing::kNone) {
    session_->Queue(std::move(chunk));
    return true;
  }
  session_->Queue(ChunkHead(chunk.size()));
  session_->Queue(std::move(chunk));
  session_->Queue("\r\n");
  return true;
}

bool Http1Exchange::WritePartial(std::string chunk) {
  if (session_ == nullptr || head_only_ || framing_ != Framing::kWebSocket)
    return Write(std::move(chunk));
  QueueFrame(chunk, /*is_final=*/false);
  return true;
}

void Http1Exchange::QueueFrame(std::string_view payload, bool is_final) {
  const WebSocketOpcode opcode = mid_message_ ? WebSocketOpcode::kContinuation : opcode_;
  mid_message_ = !is_final;
  session_->Queue(WebSocketFrame(opcode, payload, is_final));
}

bool Http1Exchange::WritePieces(ByteQueue chunk) {
  if (session_ == nullptr || !started_ || head_only_ || chunk.empty() ||
      framing_ != Framing::kChunks)
    return HttpExchange::WritePieces(std::move(chunk));
  session_->Queue(ChunkHead(chunk.size()));
  session_->Queue(std::move(chunk));
  session_->Queue("\r\n");
  return true;
}

void Http1Exchange::Finish() {
  assert(OnThread());
  if (session_ == nullptr || !started_) return;
  if (framing_ == Framing::kWebSocket) return session_->EndWebSocket(kWebSocketNormalClosure);
  if (!head_only_ && framing_ == Framing::kChunks) session_->Queue(kEndOfChunks);
  session_->ExchangeDone();
}

bool Http1Exchange::Upgrade(Headers headers, absl::AnyInvocable<void(std::string)> on_message) {
  assert(OnThread());
  if (session_ == nullptr || started_ || !session_->BeginWebSocket(headers)) return false;
  started_ = true;
  framing_ = Framing::kWebSocket;
  on_message_ = std::move(on_message);
  return true;
}

bool Http1Exchange::SwitchProtocols(std::string_view protocol, const Headers& headers,
                                    absl::AnyInvocable<void(std::string)> on_bytes) {
  assert(OnThread());
  if (session_ == nullptr || started_ || !session_->BeginTunnel(protocol, headers)) return false;
  started_ = true;
  framing_ = Framing::kNone;
  on_message_ = std::move(on_bytes);
  return true;
}

void Http1Exchange::ReadBody(BodyReader reader) {
  assert(OnThread());
  if (session_ == nullptr) return;
  PINTLE_CHECK(session_->upload_ == Http1Session::Upload::kHeld, "no body waits to be read");
  on_message_ = std::move(reader.on_piece);
  on_body_end_ = std::move(reader.on_end);
  session_->upload_ = Http1Session::Upload::kStreaming;
  if (session_->expects_continue_ && !started_) session_->SendContinue();
  ResumeReading();
}

void Http1Exchange::SetReadingPaused(bool paused) {
  if (session_ == nullptr || !on_message_) return;
  if (std::exchange(session_->reading_paused_, paused) && !paused) ResumeReading();
}

// A flush alone would not deliver the stashed bytes while the client does not read.
void Http1Exchange::ResumeReading() {
  session_->host_.RequestFlush();  // the host checks WantsRead after a flush
  if (session_->stash_.empty()) return;
  Post([this] {
    if (session_ == nullptr) return;
    session_->host_.RequestFlush();
    session_->ParseStash();
  });
}

void Http1Exchange::OnClose(absl::AnyInvocable<void()> callback) {
  on_close_.Add(*this, std::move(callback));
}

void Http1Exchange::OnShutdown(absl::AnyInvocable<void()> callback) {
  on_shutdown_ = std::move(callback);
  if (session_ != nullptr && session_->shutdown_) NotifyShutdown();
}

void Http1Exchange::NotifyShutdown() {
  if (on_shutdown_) Post(std::exchange(on_shutdown_, nullptr));
}

void Http1Exchange::OnRoom(size_t answer_bytes, absl::AnyInvocable<void()> work) {
  assert(OnThread());
  if (session_ == nullptr) return;
  on_room_ = std::move(work);
  wanted_bytes_ = answer_bytes;
  session_->LookAgain();
}

bool Http1Exchange::WantsMore(size_t most_unsent_bytes) {
  if (session_ == nullptr || session_->unsent_.size() >= most_unsent_bytes) return false;
  if (session_->MayStream()) return true;
  stopped_ = true;
  session_->LookAgain();
  return false;
}

void Http1Exchange::LookAgain() {
  if (session_ == nullptr || (!on_room_ && !stopped_)) return;
  if (on_room_ ? !session_->HasRoom(wanted_bytes_) : !session_->MayStream())
    return session_->LookAgain();
  if (std::exchange(stopped_, false)) Drained();
  if (auto work = std::exchange(on_room_, nullptr)) Invoke([&work] { work(); });
}

void Http1Exchange::Drained() {
  if (on_drain_) Invoke([this] { on_drain_(); });
}

void Http1Exchange::Received(std::string message) {
  Invoke([&] { on_message_(std::move(message)); });
}

void Http1Exchange::ReceivedBodyEnd() {
  Invoke([this] { on_body_end_(); });
}

void Http1Exchange::Detach() {
  session_ = nullptr;
  on_close_.Run(*this);
  on_drain_ = nullptr;
  on_room_ = nullptr;
}

}  // namespace pintle::net
