// Clock: the time by which an undo waits and gives up. Any thread.
#pragma once

#include "absl/time/time.h"

namespace pintle::server::undo {

class Clock {
 public:
  virtual ~Clock() = default;

  virtual absl::Time Now() = 0;  // monotonic
  virtual void Sleep(absl::Duration duration) = 0;
};

Clock& SystemClock();

}  // namespace pintle::server::undo
