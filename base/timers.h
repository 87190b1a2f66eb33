// Named timers, which an end-to-end test may shorten so that it need not wait for them:
//
//   wake_at = now + base::Timer("defragment.retry", kRetryAfter);
//
// The test sets PINTLE_TIMERS_FOR_TESTS_ONLY to "defragment.retry=1s,other.name=200ms"
// (tests/lib/README.md). Without it, every timer has its usual value. A timer never gets longer.
// Any thread.
#pragma once

#include <string_view>

#include "absl/time/time.h"

namespace pintle::base {

// `name` is a string literal of the form "<part>.<timer>". Reads the environment only once.
absl::Duration Timer(std::string_view name, absl::Duration usual);

// The same, for the given value of the variable. A malformed or negative setting is ignored.
absl::Duration TimerIn(std::string_view settings, std::string_view name, absl::Duration usual);

}  // namespace pintle::base
