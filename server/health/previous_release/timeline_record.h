// TimelineRecord: what timelines and terms say about a copy. It stands in for the epochs while one
// of two copies has none. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "server/health/survey.h"
#include "server/replica/previous_release/timeline_writes.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::health::previous_release {

struct TimelineRecord {
  std::vector<replica::Timeline::Ancestor> lineage{};  // empty: unknown
  uint64_t timeline = 0;                               // 0: unknown, or it can still change
  replica::previous_release::History history{};

  // A cluster with a quorum has all that its timeline has acknowledged.
  bool IsWithinRunning(const TimelineRecord& cluster) const {
    return timeline != 0 && timeline == cluster.timeline && !history.ConflictsWith(cluster.history);
  }
};

// Of the surveyed cluster, as far as it concerns the data with that identity.
inline TimelineRecord RecordOfCluster(const Survey& survey, const replica::TimelineStatus& cluster,
                                      const storage::DataDirIdentity& identity) {
  // A cluster that was founded again with the same flags has the same IDs.
  if (cluster.timeline.kind == replica::Timeline::Kind::kFirst &&
      survey.FindByData(identity) == nullptr && !survey.list.WasRemoved(identity.member_id))
    return {};
  return {cluster.lineage(), cluster.timeline.id, cluster.history};
}

}  // namespace pintle::server::health::previous_release
