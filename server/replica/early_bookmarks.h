// The pace of bookmarks and progress notifications while LocalMember::compacts_early(). The store
// then keeps only seconds of history, and an idle watch has to resume from within those. Pure.
#pragma once

#include "absl/time/time.h"

namespace pintle::server::replica {

inline constexpr absl::Duration kEarlyBookmarkInterval = absl::Seconds(10);

// How long a timer that is due after `delay` may wait before it asks compacts_early(). The
// remainder comes first, so that timers which were spread out stay so.
inline absl::Duration StepTowardsBookmark(absl::Duration delay) {
  const absl::Duration remainder = delay % kEarlyBookmarkInterval;
  const bool is_partial = remainder > absl::ZeroDuration() && remainder < kEarlyBookmarkInterval;
  return is_partial ? remainder : kEarlyBookmarkInterval;
}

}  // namespace pintle::server::replica
