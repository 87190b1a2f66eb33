// From a time to the states that it may mean. It reads a few files around each, or about 100 if
// their marks are late. Blocks; errors are the bucket's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/reader/cluster_series.h"

namespace pintle::server::archive {

// The last revision that is known to have been written by the time.
struct StateAtTime {
  const Series* series = nullptr;  // null: the archive begins later
  int64_t revision = 0;
  absl::Time time{};          // of the last sign of it
  bool is_bounded = false;    // a file shows that the next write came later
  absl::Status unreadable{};  // a file that might have shown it
  std::string warning{};
  bool may_be_too_new = false;  // all files up to it may be from a clock that was behind
  bool may_be_too_old = false;  // the next writes have no exact time, and may be from before it
};

// Oldest first. There are several only after a wrong clock.
absl::StatusOr<std::vector<StateAtTime>> SearchTime(const ArchiveFiles& files,
                                                    const ClusterSeries& cluster, absl::Time time,
                                                    absl::Time now);

}  // namespace pintle::server::archive
