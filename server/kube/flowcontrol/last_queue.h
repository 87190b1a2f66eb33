// LastQueue: where the steps of heavy users wait. Each event loop runs a slice of them per turn,
// round-robin by user, and serves all its other clients in between.
//
// A step cannot be interrupted, so after a long one the queue rests for as long. Otherwise an idle
// loop gives heavy users all of its time. Limit: a step's request is charged to its user's memory.
// Threads: any.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "net/io/executor.h"

namespace pintle::server::kube {

class LastQueue {
 public:
  // `step` runs later, through `executor`. `user` only tells users apart.
  void Add(net::Executor& executor, const void* user, absl::AnyInvocable<void()> step);
  uint64_t total() const { return total_; }
  // After all executors have stopped, and before any is destroyed.
  void DropWaiting();

 private:
  struct Step {
    std::shared_ptr<net::Executor> executor;
    absl::AnyInvocable<void()> run;
  };
  struct Lane {
    std::map<const void*, std::deque<Step>> steps;  // none is empty
    std::deque<const void*> order;
    bool is_scheduled = false;
    std::unique_ptr<net::Executor::Timer> rest;  // the loop's
  };

  void RunSlice(net::Executor& loop, Lane& lane);
  std::optional<Step> Take(Lane& lane);

  std::atomic<uint64_t> total_ = 0;
  base::Mutex mutex_;
  std::map<net::Executor*, Lane> lanes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
