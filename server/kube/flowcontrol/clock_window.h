// Work that is held until the clock's next multiple of a window is released together, on all
// threads, without any coordination. Pure.
#pragma once

#include "absl/time/time.h"

namespace pintle::server::kube {

inline absl::Duration UntilEndOfWindow(absl::Time now, absl::Duration window) {
  return window - (now - absl::UnixEpoch()) % window;
}

}  // namespace pintle::server::kube
