// Heartbeats: lets the writes of a priority level whose clients do not wait for them share a Raft
// round, and run from warm caches.
//
// They are held until the clock's next multiple of kWindow, so all members release theirs together.
// That needs many writers; and one that writes again within a second is evidently waiting.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "absl/time/time.h"
#include "base/mutex.h"

namespace pintle::server::kube {

class Heartbeats {
 public:
  static constexpr absl::Duration kWindow = absl::Milliseconds(50);
  static constexpr size_t kMinWritersPerSecond = 40;  // two in a window

  // How long this write is to be held; mostly 0.
  absl::Duration DelayOf(std::string_view user, absl::Time now);

 private:
  base::Mutex mutex_;
  int64_t second_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::flat_hash_set<size_t> writers_ ABSL_GUARDED_BY(mutex_), previous_writers_
      ABSL_GUARDED_BY(mutex_);  // of that second and the one before
};

}  // namespace pintle::server::kube
