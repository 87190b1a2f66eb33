// Http1ClientSession: the client's end of one HTTP/1.1 connection: one request at a time, kept
// alive between. Private to net/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "net/client/http_client.h"
#include "net/http/http1_parser.h"
#include "net/io/byte_queue.h"
#include "net/io/session.h"

namespace pintle::net {

class Http1ClientSession;

// One request, from the moment the caller asked for it until it is answered, failed or let go.
struct HttpClientCall : std::enable_shared_from_this<HttpClientCall> {
  HttpClientRequest request;
  HttpClient::Done done;                  // set for Send
  HttpClient::StreamCallbacks callbacks;  // used for Stream
  bool streaming = false;
  HttpClientResponse response;
  std::unique_ptr<Executor::Timer> timer;
  Http1ClientSession* session = nullptr;  // while one carries it
  bool ended = false;
  int attempts = 0;

  void End(absl::Status status);
};

// A callback continues the request that made the call, and an exception in it fails that request.
template <typename... Arguments>
absl::AnyInvocable<void(Arguments...)> InvokedBy(std::shared_ptr<Executor> executor,
                                                 absl::AnyInvocable<void(Arguments...)> callback) {
  if (callback == nullptr) return nullptr;
  return [executor = std::move(executor),
          callback = std::move(callback)](Arguments... arguments) mutable {
    executor->Invoke([&] { callback(std::forward<Arguments>(arguments)...); });
  };
}
HttpClient::StreamCallbacks InvokedBy(const std::shared_ptr<Executor>& executor,
                                      HttpClient::StreamCallbacks callbacks);

class Http1ClientSession final : public Session {
 public:
  // What the session's owner is told; never while it parses.
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void OnIdle(
        Http1ClientSession& session) = 0;  // answered, and the connection may be used again
    // The connection ended before the first byte of the answer came. `was_sent`: at least a part
    // of the request has left.
    virtual void OnUnanswered(std::shared_ptr<HttpClientCall> call, bool reused, bool was_sent) = 0;
  };

  Http1ClientSession(SessionHost& host, Owner& owner, const HttpClientOptions& options);
  ~Http1ClientSession() override { TakeCall(); }
  Http1ClientSession(const Http1ClientSession&) = delete;
  Http1ClientSession& operator=(const Http1ClientSession&) = delete;

  void Begin(std::shared_ptr<HttpClientCall> call, const std::string& authority);
  void Forget();  // the owner is gone or the call was let go: tell nobody, and close
  void SetReadingPaused(bool paused);
  void Write(std::string bytes);  // dropped unless a body streams or the protocol has been switched
  void EndBody();
  size_t unsent_bytes() const { return unsent_.size() + written_.size(); }
  // It takes no further request, though its connection may linger for a while.
  bool is_over() const { return over_; }

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override;
  void Produce(std::string& out, size_t limit_bytes) override;
  bool WantsRead() const override { return !reading_paused_; }
  bool done() const override { return over_ && unsent_bytes() == 0; }
  void Shutdown() override { over_ = true; }
  void Broken(std::string_view why) override;
  void Closed() override;

 private:
  absl::Status OnHead(Http1Head& head);
  absl::Status OnBody(std::string_view piece);
  absl::Status Keep(HttpClientCall& call, std::string_view piece) const;
  absl::Status Decompress(HttpClientCall& call) const;
  void Fail(absl::Status status);
  void Complete();
  void DropUnsent();  // and be done
  void ReceiveSwitched(std::string_view bytes);
  std::shared_ptr<HttpClientCall> TakeCall();

  SessionHost& host_;
  Owner* owner_;
  const size_t max_head_bytes_, max_body_bytes_;
  Http1Parser parser_;
  std::shared_ptr<HttpClientCall> call_;  // under way
  ByteQueue unsent_;
  std::string written_;  // follows unsent_; joined, since a tiny piece costs many times its size
  std::optional<StreamedBody> upload_;  // what is still to be written of the request's body
  size_t interim_bytes_ = 0;            // of the 1xx responses to this request
  bool interim_ = false;
  bool request_begun_ = false, answer_begun_ = false;
  bool has_produced_ = false;  // TLS asks for no bytes before its handshake ends
  bool reused_ = false;
  bool keep_alive_ = false;
  bool switched_ = false;  // by a 101
  bool reading_paused_ = false;
  bool over_ = false;
};

}  // namespace pintle::net
