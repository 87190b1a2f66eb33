// RecentPeak: a count of requests, and its maximum in this second and the previous one, so that a
// scrape sees a burst that has just ended. Threads: any.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/mutex.h"

namespace pintle::server::kube {

class RecentPeak {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void Add(int64_t change, Time now) {
    const base::MutexLock lock(mutex_);
    Advance(now);
    count_ += change;
    peak_ = std::max(peak_, count_);
  }

  int64_t Peak(Time now) {
    const base::MutexLock lock(mutex_);
    Advance(now);
    return std::max(peak_, previous_peak_);
  }

  int64_t count() const {
    const base::MutexLock lock(mutex_);
    return count_;
  }

 private:
  void Advance(Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const int64_t second = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
    if (second <= second_) return;
    previous_peak_ = second == second_ + 1 ? peak_ : count_;
    peak_ = count_;
    second_ = second;
  }

  mutable base::Mutex mutex_;
  int64_t second_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t peak_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t previous_peak_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::kube
