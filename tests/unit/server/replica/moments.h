// Moments of tests that bring their own clock.
#pragma once

#include "absl/time/time.h"

namespace pintle::server::replica {

inline absl::Time At(double seconds) {
  return absl::FromUnixSeconds(1000) + absl::Seconds(seconds);
}

}  // namespace pintle::server::replica
