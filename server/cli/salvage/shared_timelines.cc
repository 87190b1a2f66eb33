#include "server/cli/salvage/shared_timelines.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/replica/membership/member_codec.h"

namespace pintle::server::cli {
namespace {

// The last revision that both histories share, by their IDs. nullopt: they are unrelated.
std::optional<int64_t> LastSharedRevision(const archive::SourceCluster& own,
                                          const archive::SourceCluster& other) {
  if (own.timeline.id == other.timeline.id && !other.data_dirs.empty() &&
      !own.SharesDataWith(other))
    return std::nullopt;
  for (const replica::Timeline::Ancestor& ours : own.timeline.LineageAt(INT64_MAX)) {
    for (const replica::Timeline::Ancestor& theirs : other.timeline.LineageAt(INT64_MAX)) {
      if (ours.id != theirs.id) continue;
      return std::min(ours.last_revision - ours.unconfirmed,
                      theirs.last_revision - theirs.unconfirmed);
    }
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<SharedPast> SharedByTimelines(const DamagedMember& member,
                                             archive::SourceCluster source, bool is_backup) {
  archive::SourceCluster own = member.origin;
  const auto list = replica::ReadMemberList(*member.store).value_or(replica::MemberList());
  for (const replica::ClusterMember& each : list.members)
    own.data_dirs.push_back(each.data_dir.low);
  const bool is_doubtful = is_backup && !own.SharesDataWith(source);
  // All of a backup's members may have been replaced since, and then only its records can tell.
  if (is_doubtful && list.removed.size() >= source.data_dirs.size()) source.data_dirs.clear();
  if (const std::optional<int64_t> shared = LastSharedRevision(own, source))
    return SharedPast{*shared, !is_doubtful};
  // etcd's backups have no IDs, and a restored store gets its timeline's from the WAL.
  if (source.cluster_id == 0 || (own.timeline.is_pending() && source.cluster_id == own.cluster_id))
    return SharedPast();
  return absl::FailedPreconditionError("it is of another cluster or timeline");
}

}  // namespace pintle::server::cli
