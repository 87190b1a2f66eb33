// Http1Session: the server's end of one HTTP/1.1 connection. Bytes in, bytes out.
// Private to net/.
//
// Requests are answered one by one in order; what a client pipelines meanwhile waits, up to a
// bound, then in the kernel. While all connections together keep too much (net/io/backlog.h), large
// answers wait and large headers and bodies are refused (503). With an UploadQueue, a large body
// stays in the kernel until its size is reserved (net/io/uploads.h). Once the handler accepts a
// WebSocket, its frames (websocket.h) take the connection. Refused by itself: 400 malformed
// (Content-Length together with Transfer-Encoding, missing Host, …), 405 CONNECT, 408 too slow,
// 413, 417, 431, 505. Reading goes on while an answer is under way, so that a client that leaves an
// idle stream is noticed. A streamed body is read only as fast as its handler takes it, and has no
// deadline here. Source: RFC 9112, RFC 9110.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "net/http/http.h"
#include "net/http/http1_parser.h"
#include "net/http/websocket.h"
#include "net/io/backlog.h"
#include "net/io/byte_queue.h"
#include "net/io/session.h"
#include "net/io/uploads.h"

namespace pintle::net {

class Http1Exchange;

class Http1Session final : public Session, private Uploads::Owner {
 public:
  struct Options {
    size_t max_header_bytes = kMostHeadBytes;
    size_t max_body_bytes = kMostHttpBodyBytes;
    AnswerLargeBody answer_large_body;
    StreamsBody streams_body{};                 // may be empty
    std::shared_ptr<UploadQueue> upload_queue;  // may be null
    absl::Duration head_timeout =
        absl::Seconds(10);  // from a request's first byte to its blank line
    absl::Duration body_timeout = absl::Seconds(60);  // from there to its end
    // For the answer to a client that has ended its half, and so may be gone altogether.
    absl::Duration half_closed_wait = absl::Seconds(3);
    std::function<void(const std::string& why)> on_refused;  // a head that is too large
  };

  // `backlog` outlives the session.
  Http1Session(SessionHost& host, HttpHandler& handler, Backlog& backlog, Options options);
  ~Http1Session() override;
  Http1Session(const Http1Session&) = delete;
  Http1Session& operator=(const Http1Session&) = delete;

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override;
  void Produce(std::string& out, size_t limit_bytes) override;
  size_t Show(std::span<std::string_view> parts) override;
  void Sent(size_t bytes) override;
  bool WantsRead() const override;
  bool done() const override;
  void Shutdown() override;
  void Closed() override;

 private:
  friend class Http1Exchange;
  enum class Phase { kIdle, kHead, kBody };
  // Of a streamed body: it waits for ReadBody, or is on its way to the handler.
  enum class Upload { kNone, kHeld, kStreaming };

  // These return the status with which the request is rejected, or 0.
  int ParseRequest(std::string_view& bytes);
  int ParseStreamedBody(std::string_view& bytes);
  int OnHead(Http1Head& head);
  int OnBody(std::string_view piece);
  int CountHead(const Headers& headers);
  int CheckHead(const Http1Head& head);
  bool ShouldStreamBody(const Http1Head& head) const;
  void SendContinue() { Queue("HTTP/1.1 100 Continue\r\n\r\n"); }
  void OnMessageComplete();

  void OnUploadAdmitted(uint32_t /*id*/, size_t /*missing_bytes*/) override {
    host_.RequestFlush();
  }
  void OnUploadStalled(uint32_t /*id*/) override { Refuse(408); }
  void CountUpload(size_t piece_bytes);

  bool SetTarget(std::string_view target);

  bool HasRoom(size_t answer_bytes) const {
    return backlog_.responses.MayGrow(unsent_.size(), answer_bytes);
  }
  bool MayStream() const { return backlog_.responses.MayStream(unsent_.size()); }
  void LookAgain();  // soon, for the exchange
  void BeforeSending();
  void AfterSending();
  void Report();

  bool CanParse() const;
  void Parse(std::string_view bytes);
  void ParseStash();
  void Dispatch();
  void WatchTime();
  void Refuse(int status);
  LargeBodyAnswer AnswerTo(int refused) const;
  void DropExchange();  // the client is gone

  // For the exchange under way.
  void SendHead(int status, const Headers& headers, std::string_view framing);
  void Queue(std::string bytes);
  void Queue(ByteQueue pieces);
  void Queued();
  void ExchangeDone();
  bool BeginWebSocket(const Headers& headers);  // false: not offered, or not as it should be
  bool BeginTunnel(std::string_view protocol, const Headers& headers);
  void EndWebSocket(uint16_t code);
  void ReadWebSocket(std::string_view bytes);

  SessionHost& host_;
  HttpHandler& handler_;
  const Options options_;
  Http1Parser parser_;
  Phase phase_ = Phase::kIdle;
  HttpRequest request_;
  size_t head_memory_bytes_ = 0;  // of the request being read or served
  bool keep_alive_ = true;        // after the answer under way
  bool http_1_0_ = false;
  std::shared_ptr<Http1Exchange> exchange_;  // under way
  std::string stash_;                        // pipelined behind it
  std::optional<std::string> accept_;        // its answer to a WebSocket's offer
  std::unique_ptr<WebSocketReader> websocket_;
  bool tunnel_ = false;  // after a 101 that leaves the bytes to the handler
  Upload upload_ = Upload::kNone;
  bool expects_continue_ = false;
  bool reading_paused_ = false;
  ByteQueue unsent_;
  size_t sent_bytes_ = 0;      // since the last Report
  size_t received_bytes_ = 0;  // of whole bodies, likewise
  Backlog& backlog_;
  uint64_t content_length_ = 0;  // of the request being read; 0 if it is chunked
  Uploads uploads_;              // at most one
  std::unique_ptr<Executor::Timer> look_again_;
  bool above_drain_mark_ = false;
  bool closing_ = false;  // what is in unsent_ is the last
  bool end_received_ = false;
  bool shutdown_ = false;
  Phase timed_phase_ = Phase::kIdle;
  std::unique_ptr<Executor::Timer> timer_;
};

}  // namespace pintle::net
