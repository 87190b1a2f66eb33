// Http2Exchange: an HttpExchange on an HTTP/2 stream. Private to net/.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/http.h"
#include "net/http2/answer.h"

namespace pintle::net {

class Http2Exchange final : public Http2Answer<HttpExchange> {
 public:
  Http2Exchange(Http2Stream& stream, SessionHost& host, HttpHandler& handler, size_t max_body_bytes,
                const AnswerLargeBody& answer_large_body);

  // `streams_body` may be empty.
  void Begin(bool over_limit, const StreamsBody& streams_body);

  void Respond(int status, Headers headers, std::string body) override;
  void Start(int status, Headers headers) override;
  bool Write(std::string chunk) override;
  bool WritePieces(ByteQueue chunk) override;
  void Finish() override;
  void ReadBody(BodyReader reader) override;
  void SetReadingPaused(bool paused) override;
  void OnShutdown(absl::AnyInvocable<void()> callback) override;
  std::shared_ptr<Account> account() const override;
  void AssignConnection(const std::shared_ptr<Account>& account) override;

  void OnStreamData(std::string_view bytes) override;
  void OnStreamEnd() override;
  void OnStreamClose() override;
  void OnSessionShutdown() override;
  void OnStreamDeadline() override { Refuse(408); }
  void OnOverShare() override { Refuse(429); }
  size_t held_bytes() const override;
  bool WantsData() const override;
  size_t missing_bytes() const override;

  // Bodies that are too large are read on, and forgotten, up to so many times their limit: clients
  // that are still sending when the answer comes, with the reset behind it, may miss it (curl).
  static constexpr size_t kReadOn = 16;
  static constexpr absl::Duration kBodyTimeout = absl::Seconds(60);  // as in HTTP/1

 private:
  // A streamed body. The stream's window opens only as the handler takes it, and so bounds
  // `unread`.
  struct Upload {
    std::string unread;
    BodyReader reader;
    bool is_paused = true;  // also before ReadBody
    bool is_complete = false;
  };

  void Dispatch();
  void DeliverUpload();
  std::string Describe() const override;
  void Fail() override;
  void Refuse(int status);
  void RefuseBody();
  void SendHead(int status, const Headers& headers, const std::string& length, bool last);

  HttpHandler& handler_;
  const size_t max_body_bytes_;
  const AnswerLargeBody& answer_large_body_;  // the server's
  std::unique_ptr<HttpRequest> request_;      // null once the handler has it
  const std::string description_;
  const std::optional<uint64_t> content_length_;
  std::unique_ptr<Upload> upload_;  // null unless the body streams
  absl::AnyInvocable<void()> on_shutdown_;
  uint64_t body_bytes_ = 0;  // received, kept or not
  bool head_only_ = false;
};

}  // namespace pintle::net
