// Http2Answer: what a gRPC call and an HTTP exchange on a stream have in common: who waits for
// what, and that a stream may be gone before its service is done. Private to net/.
#pragma once

#include <cassert>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "net/http2/session.h"
#include "net/io/close_callbacks.h"
#include "net/io/guarded_executor.h"

namespace pintle::net {

template <typename Face>  // GrpcCall or HttpExchange
class Http2Answer : public Face, public Http2StreamUser, public GuardedExecutor {
 public:
  Http2Answer(Http2Stream& stream, SessionHost& host)
      : GuardedExecutor(host.executor()), stream_(&stream), executor_(host.executor()) {}

  size_t unsent_bytes() const override { return stream_ == nullptr ? 0 : stream_->unsent_bytes(); }
  void OnDrain(absl::AnyInvocable<void()> callback) override { on_drain_ = std::move(callback); }
  void OnClose(absl::AnyInvocable<void()> callback) override {
    on_close_.Add(*this, std::move(callback));
  }
  bool HasRoom(size_t answer_bytes) const override {
    return stream_ == nullptr || stream_->HasRoom(answer_bytes);
  }
  void OnRoom(size_t answer_bytes, absl::AnyInvocable<void()> work) override {
    assert(executor_.OnThread());
    if (ended_ || stream_ == nullptr) return;
    on_room_ = std::move(work);
    stream_->WaitForRoom(answer_bytes);
  }
  Room::Reservation Reserve(size_t answer_bytes) override {
    return stream_ == nullptr ? nullptr : stream_->backlog().Reserve(answer_bytes);
  }
  bool WantsMore(size_t most_unsent_bytes) override {
    return stream_ != nullptr && stream_->WantsMore(most_unsent_bytes);
  }
  void IdentifyClient(std::string_view user) const override {
    if (stream_ != nullptr) stream_->backlog().IdentifyClient(user);
  }
  Executor& executor() override { return *this; }

  void OnStreamDrain() override {
    if (!ended_ && on_drain_) Invoke([this] { on_drain_(); });
  }
  void OnStreamRoom() override {
    if (auto work = std::exchange(on_room_, nullptr); work && !ended_) Invoke([&work] { work(); });
  }

 protected:
  // They hold the service's side, which holds this, and would keep both for ever.
  void RunAndDropCallbacks() {
    on_close_.Run(*this);
    on_drain_ = nullptr;
    on_room_ = nullptr;
  }

  Http2Stream* stream_;  // null once the stream is gone
  Executor& executor_;
  bool ended_ = false;  // the service has no more say

 private:
  absl::AnyInvocable<void()> on_drain_;
  absl::AnyInvocable<void()> on_room_;
  CloseCallbacks on_close_;
};

}  // namespace pintle::net
