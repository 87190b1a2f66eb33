// How far a series is ahead of a survivor, by timelines and data directories, while one of them has
// no epochs. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/archive/reader/lead.h"
#include "server/replica/previous_release/timeline_writes.h"

namespace pintle::server::archive {

// Its writes up to `revision`. nullopt: the series does not continue the survivor's past.
inline std::optional<replica::WriteCount> WritesAheadByTimelines(const Origin& series,
                                                                 int64_t revision,
                                                                 const Survivor& survivor) {
  const replica::Timeline::Ancestor& own = survivor.timeline;
  const auto lineage = series.timeline.LineageAt(revision);
  const bool is_foreign =
      !series.data_dirs.empty() && !series.SharesDataWith({.data_dirs = survivor.data_dirs});
  if (is_foreign || std::ranges::count(lineage, own.id, &replica::Timeline::Ancestor::id) == 0)
    return std::nullopt;
  // The end of the survivor's log counts as committed, as it does in a recovery.
  return WritesOnlyIn(lineage, {{own.id, own.first_revision, own.last_revision}});
}

}  // namespace pintle::server::archive
