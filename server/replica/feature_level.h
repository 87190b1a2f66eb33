// Feature levels: how members of two releases share a cluster
// (docs/decisions/0012-feature-level.md).
//
// The cluster has one level, which is replicated and never falls. It says which log entries and
// stored formats are in use, so a binary that supports only a lower one cannot be a member. A new
// cluster starts at kFeatureLevel; workers/level_keeper.h raises the level of an upgraded one.
//
//   0 to 5  are found only in old data, and for a moment after a restore or a migration. A member
//           replays their entries, but serves no client until the cluster has risen to 6.
//   6       has protobuf for the member list and its changes, WAL format 3 (reused files), epochs,
//           the journal, the space record, and archive format 2
//
// Plain values; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "server/replica/local_member.h"

namespace pintle::server::replica {

// The highest level that this binary supports.
inline constexpr uint32_t kFeatureLevel = 6;
// The lowest level at which it serves. A cluster below it rises with its first leader, even if
// held.
inline constexpr uint32_t kLowestFeatureLevel = 6;
// The levels that brought epochs, and protobuf records. Apply needs them to replay an old log.
inline constexpr uint32_t kEpochsLevel = 6;
inline constexpr uint32_t kTypedStateLevel = 6;

// The part of the replicated state that backups and archives carry over into a restored cluster.
struct ClusterLevel {
  uint32_t level = 0;
  std::string downgrade_target{};  // holds the level, unless it is empty

  friend bool operator==(const ClusterLevel&, const ClusterLevel&) = default;
};

// What an entry changes. kUnknown: a later release has written it.
enum class RequestScope { kUnknown, kStore, kCluster };

constexpr RequestScope ScopeOf(RequestKind kind) {
  switch (kind) {
    case RequestKind::kPut:
    case RequestKind::kDeleteRange:
    case RequestKind::kTxn:
    case RequestKind::kCompaction:
    case RequestKind::kLeaseGrant:
    case RequestKind::kLeaseRevoke:
    case RequestKind::kLeaseCheckpoint:
    case RequestKind::kAlarm:
    case RequestKind::kAuthEnable:
    case RequestKind::kAuthDisable:
    case RequestKind::kAuthenticate:
    case RequestKind::kAuthUserAdd:
    case RequestKind::kAuthUserDelete:
    case RequestKind::kAuthUserChangePassword:
    case RequestKind::kAuthUserGrantRole:
    case RequestKind::kAuthUserRevokeRole:
    case RequestKind::kAuthRoleAdd:
    case RequestKind::kAuthRoleDelete:
    case RequestKind::kAuthRoleGrantPermission:
    case RequestKind::kAuthRoleRevokePermission:
      return RequestScope::kStore;
    case RequestKind::kMemberAttributes:
    case RequestKind::kFirstMembers:
    case RequestKind::kFeatureLevel:
    case RequestKind::kDowngrade:
    case RequestKind::kTakenOver:
    case RequestKind::kTimeline:
    case RequestKind::kMemberChange:
    case RequestKind::kInitialMembers:
    case RequestKind::kMembershipChange:
    case RequestKind::kFeatureLevelRise:
    case RequestKind::kMigrationEnd:
    case RequestKind::kSpaceRecord:
    case RequestKind::kHashCheck:
      return RequestScope::kCluster;
  }
  return RequestScope::kUnknown;
}

}  // namespace pintle::server::replica
