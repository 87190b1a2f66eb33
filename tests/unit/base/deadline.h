// The one time limit of the tests in C++, like tests/lib/deadline.py. It is for everything that
// must succeed, and only ends a test that hangs.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace pintle::base {

inline constexpr absl::Duration kDeadline = absl::Seconds(120);

// Polls until the condition holds. False after kDeadline.
[[nodiscard]] inline bool Eventually(absl::FunctionRef<bool()> condition) {
  const absl::Time deadline = absl::Now() + kDeadline;
  while (!condition()) {
    if (absl::Now() > deadline) return false;
    absl::SleepFor(absl::Milliseconds(5));
  }
  return true;
}

}  // namespace pintle::base
