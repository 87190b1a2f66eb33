// How the series of different timelines relate. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"
#include "server/archive/format/contents.h"

namespace pintle::server::archive {

inline bool DescendsFrom(const Origin& own, uint64_t timeline) {
  return std::ranges::count(own.timeline.ancestors, timeline, &replica::Timeline::Ancestor::id) > 0;
}

// Whether `own` has taken the place of a series that was last written at that time: it continues
// that, or is a later restore of the same cluster. One that went on belongs to another cluster,
// such as the production of a restored staging cluster.
inline bool Supersedes(const Origin& own, uint64_t other_timeline, uint64_t other_cluster,
                       absl::Time written) {
  constexpr absl::Duration kMaxOverlap = absl::Minutes(1);
  return written <= own.timeline.began + kMaxOverlap &&
         (other_cluster == own.cluster_id || DescendsFrom(own, other_timeline));
}

}  // namespace pintle::server::archive
