// LevelKeeper: decides when the cluster's feature level rises (feature_level.h).
//
// Data below kLowestFeatureLevel rises to that level with its first leader. No hold applies,
// because this release cannot serve at a lower one. Every rise beyond it waits for the rollback
// window.
//
// Every member counts the monotonic time during which it is connected to all others, and all run
// this release. The leader raises the level once its count reaches MemberOptions::rollback_window,
// unless a downgrade holds it. A member of an earlier release sets the count back to zero. The
// count is a file in the data directory, because the previous release could not apply an entry
// that carries it (docs/formats/data-dir.md).
//
// Thread: the main loop, unless noted; the snapshot thread writes the file. A restart loses the
// last few seconds of the count, and an unreadable file loses all of it. Both only delay the rise.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {

class LevelKeeper {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const MemberEnvironment& environment;
    const storage::DataDir& data_dir;
    const Lifecycle& lifecycle;
    const Cluster& cluster;
    const ApplyProgress& apply_progress;
    LogProposer& proposer;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit LevelKeeper(const Dependencies& dependencies);

  // Call it regularly, and before this member publishes its level: that replaces the one by which
  // it notices its own rollback.
  void Tick(Replica& replica);
  // The level for a cluster that is founded now.
  uint32_t FoundingLevel() const;

  // Any thread. See LocalMember::CheckAllUpgraded.
  absl::Status CheckAllUpgraded() const;
  // Any thread. How much of the rollback window is left, by this member's count.
  absl::Duration remaining() const;

 private:
  struct Count {
    absl::Duration time;
    uint64_t index = 0;  // of an entry at which every member had published this release's level
  };

  // The highest level that each member supports, by its ID.
  using Levels = std::map<uint64_t, uint32_t>;

  void RaiseOldData(Replica& replica, raft::Index applied);
  // Of this member, and of the peers that are connected to it.
  Levels RunningLevels() const;
  // Null: no member is known to run an earlier release. It points into `list`.
  const ClusterMember* FindEarlierRelease(const MemberList& list, const Levels& running,
                                          bool trusts_list) const;
  absl::Status CheckAllUpgraded(const MemberList& list, const Levels& running) const;
  Count count() const;
  void SetCount(Count count);
  void Save();
  void Propose(uint32_t level, Replica& replica);

  const Dependencies deps_;
  const std::string path_;
  mutable base::Mutex mutex_;
  Count count_ ABSL_GUARDED_BY(mutex_);
  TaskSlot save_slot_;
  absl::Duration saved_time_ ABSL_GUARDED_BY(kLoopThread);
  // Of the previous Tick, if all members were connected and upgraded then.
  std::optional<absl::Time> counting_since_ ABSL_GUARDED_BY(kLoopThread);
  absl::Time next_proposal_ ABSL_GUARDED_BY(kLoopThread) = absl::InfinitePast();
};

}  // namespace pintle::server::replica
