// Http1Exchange: an HttpExchange on an HTTP/1.1 connection. Private to net/.
#pragma once

#include <memory>
#include <string>

#include "net/http/http.h"
#include "net/http/http1_session.h"
#include "net/io/close_callbacks.h"
#include "net/io/guarded_executor.h"

namespace pintle::net {

class Http1Exchange final : public HttpExchange, public GuardedExecutor {
 public:
  Http1Exchange(Http1Session& session, Executor& executor, const HttpRequest& request,
                bool http_1_0);

  void Respond(int status, Headers headers, std::string body) override;
  void Start(int status, Headers headers) override;
  bool Write(std::string chunk) override;
  bool WritePieces(ByteQueue chunk) override;
  bool WritePartial(std::string chunk) override;
  void Finish() override;
  bool Upgrade(Headers headers, absl::AnyInvocable<void(std::string)> on_message) override;
  void UseBinaryMessages() override { opcode_ = WebSocketOpcode::kBinary; }
  bool SwitchProtocols(std::string_view protocol, const Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override;
  void ReadBody(BodyReader reader) override;
  void SetReadingPaused(bool paused) override;
  size_t unsent_bytes() const override {
    return session_ == nullptr ? 0 : session_->unsent_.size();
  }
  void OnDrain(absl::AnyInvocable<void()> callback) override { on_drain_ = std::move(callback); }
  void OnClose(absl::AnyInvocable<void()> callback) override;
  void OnShutdown(absl::AnyInvocable<void()> callback) override;
  bool HasRoom(size_t answer_bytes) const override {
    return session_ == nullptr || session_->HasRoom(answer_bytes);
  }
  Reservation Reserve(size_t answer_bytes) override {
    return session_ == nullptr ? nullptr : session_->backlog_.Reserve(answer_bytes);
  }
  void OnRoom(size_t answer_bytes, absl::AnyInvocable<void()> work) override;
  bool WantsMore(size_t most_unsent_bytes) override;
  std::shared_ptr<Account> account() const override {
    return session_ == nullptr ? nullptr : session_->backlog_.account();
  }
  void AssignConnection(const std::shared_ptr<Account>& account) override {
    if (session_ != nullptr) session_->backlog_.AssignTo(account);
  }
  void IdentifyClient(std::string_view user) const override {
    if (session_ != nullptr) session_->backlog_.IdentifyClient(user);
  }
  Executor& executor() override { return *this; }

  bool started() const { return started_; }
  void Drained();
  void NotifyShutdown();
  void LookAgain();                    // whether there is room now
  void Received(std::string message);  // after an upgrade, or of a streamed body
  void ReceivedBodyEnd();
  void Detach();  // answered, or the client is gone: OnClose runs

 private:
  enum class Framing { kChunks, kNone, kWebSocket };  // of what Write sends

  std::string Describe() const override { return description_; }
  void Fail() override;
  void QueueFrame(std::string_view payload, bool is_final);
  void ResumeReading();

  Http1Session* session_;  // null once detached
  const std::string description_;
  const bool head_only_;
  bool started_ = false;
  Framing framing_;
  WebSocketOpcode opcode_ = WebSocketOpcode::kText;
  bool mid_message_ = false;
  absl::AnyInvocable<void(std::string)> on_message_;  // set after an upgrade, and by ReadBody
  absl::AnyInvocable<void()> on_body_end_;
  absl::AnyInvocable<void()> on_drain_;
  absl::AnyInvocable<void()> on_shutdown_;
  absl::AnyInvocable<void()> on_room_;
  size_t wanted_bytes_ = 0;  // of on_room_
  bool stopped_ = false;     // WantsMore was false, and not by what is unsent here
  CloseCallbacks on_close_;
};

}  // namespace pintle::net
