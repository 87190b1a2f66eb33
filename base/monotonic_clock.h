// The clock for deadlines, retries, caches and durations, which a step of the wall clock must not
// affect. Its times count from the boot: never store or print one, or compare it with absl::Now().
// Any thread.
#pragma once

#include <chrono>

#include "absl/time/time.h"

namespace pintle::base {

inline absl::Time MonotonicNow() {
  return absl::FromUnixNanos(std::chrono::steady_clock::now().time_since_epoch() /
                             std::chrono::nanoseconds(1));
}

}  // namespace pintle::base
