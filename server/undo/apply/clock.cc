#include "server/undo/apply/clock.h"

#include "absl/time/clock.h"
#include "base/monotonic_clock.h"

namespace pintle::server::undo {

Clock& SystemClock() {
  class System final : public Clock {
    absl::Time Now() override { return base::MonotonicNow(); }
    void Sleep(absl::Duration duration) override { absl::SleepFor(duration); }
  };
  static auto* const clock = new System;
  return *clock;
}

}  // namespace pintle::server::undo
