// AbandonableRead: reads from a location on a thread that may be left behind.
//
// Nothing ends a call to a network file system that hangs, and the caller must still be able to
// give up, or to notice a signal. So the function must own all that it uses. One thread.
#pragma once

#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <utility>

#include "absl/time/time.h"
#include "base/check.h"

namespace pintle::server::archive {

template <typename Result>
class AbandonableRead {
 public:
  template <typename Function>
  explicit AbandonableRead(Function read) {
    std::packaged_task<Result()> task(std::move(read));
    result_ = task.get_future();
    thread_ = std::thread(std::move(task));
  }
  ~AbandonableRead() {
    if (thread_.joinable()) thread_.detach();
  }
  AbandonableRead(const AbandonableRead&) = delete;
  AbandonableRead& operator=(const AbandonableRead&) = delete;

  // nullopt: it has not ended within `timeout`, and may be waited for again.
  std::optional<Result> Wait(absl::Duration timeout) {
    PINTLE_CHECK(result_.valid(), "the result is taken once");
    if (result_.wait_for(absl::ToChronoMilliseconds(timeout)) != std::future_status::ready)
      return std::nullopt;
    thread_.join();
    return result_.get();
  }

 private:
  std::future<Result> result_;
  std::thread thread_;
};

}  // namespace pintle::server::archive
