// Waiter: a request that waits for the result of shared work, which may run on another thread.
//
// The request's own event loop holds the callback, so the shared work can be dropped on any thread,
// at a shutdown too. A waiter that gets no result in time, or whose client leaves, gets
// `timed_out`.
#pragma once

#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "net/io/executor.h"

namespace pintle::server::kube {

template <typename Result>
class Waiter {
 public:
  // On the executor's thread, where `done` runs later.
  Waiter(net::Executor& executor, absl::Duration timeout, Result timed_out,
         absl::AnyInvocable<void(Result)> done)
      : loop_(&executor.loop()) {
    const auto state = std::make_shared<State>(State{executor.Share(), std::move(done), nullptr});
    state->timer =
        loop_->After(timeout, [state, timed_out]() mutable { state->End(std::move(timed_out)); });
    state_ = state;
    // A request's executor is its exchange.
    if (auto* const exchange = dynamic_cast<net::HttpExchange*>(&executor))
      exchange->OnClose(
          [waiter = *this, timed_out = std::move(timed_out)] { waiter.Resume(timed_out); });
  }

  bool has_ended() const { return state_.expired(); }

  // Any thread.
  void Resume(Result result) const {
    if (has_ended()) return;
    loop_->Post([weak = state_, result = std::move(result)]() mutable {
      if (const std::shared_ptr<State> state = weak.lock()) state->End(std::move(result));
    });
  }

 private:
  struct State {
    void End(Result result) {
      timer.reset();
      executor->Invoke([&] { done(std::move(result)); });
    }

    std::shared_ptr<net::Executor> executor;
    absl::AnyInvocable<void(Result)> done;
    std::unique_ptr<net::Executor::Timer> timer;  // its work owns this
  };

  net::Executor* loop_;
  std::weak_ptr<State> state_;
};

}  // namespace pintle::server::kube
