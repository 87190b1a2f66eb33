// StoreFreezer: takes consistent copies of the store between two batches, for the readers that need
// all of it: snapshots for followers, backups, the archive, corruption checks and the index file.
//
// Thread: apply. The Schedule functions post to it from any thread.
#pragma once

#include <memory>
#include <optional>

#include "raft/types.h"
#include "server/replica/archive_feed.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/counters.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/local_member.h"
#include "server/replica/snapshots/archive_spool.h"
#include "server/replica/space/frozen_readers.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/index_keeper.h"
#include "server/replica/store/store_repair.h"
#include "server/storage/data_dir.h"

namespace pintle::server::replica {

class StoreFreezer {
 public:
  struct Dependencies {
    const Clock& clock;
    std::shared_ptr<MemberCounters> counters;  // a copy may outlive the member
    const storage::DataDir& data_dir;
    const ActiveStore& store;
    const Cluster& cluster;
    FrozenReaders& frozen_readers;
    StoreRepair& repair;
    Integrity& integrity;
    ContentCheck& content_check;
    IndexKeeper& index_keeper;
    LoopMailbox& loop_mailbox;
    ApplyMailbox& apply_mailbox;
    SnapshotMailbox& snapshot_mailbox;
    ArchiveFeed* archive_feed;  // may be null
    storage::FileSystem& files;
  };
  explicit StoreFreezer(Dependencies dependencies);

  ArchiveSpool& archive_spool() { return archive_spool_; }

  void ScheduleSnapshot(raft::MemberId follower);
  void ScheduleBackup(LocalMember::FreezeDone done);
  void ScheduleIndexStep();
  // nullopt: the store is under repair.
  using ArchiveDone = absl::AnyInvocable<void(std::optional<HeldStore>)>;
  void ScheduleForArchive(ArchiveDone done);

  // The kHashCheck entry at `index` is the last one applied.
  void BeginContentCheck(raft::Index index);
  // A compaction has been applied, and has deleted nothing yet.
  void BeforeCompaction();
  // Part of the above. Also at the start, where a compaction may continue.
  void HoldForArchive();

 private:
  enum class Timed : bool { kNo, kYes };  // in the metric of snapshot durations
  std::shared_ptr<const kv::BackendReader> Track(std::shared_ptr<const kv::BackendReader> content,
                                                 Timed timed = Timed::kYes);
  std::shared_ptr<const kv::BackendReader> Freeze();
  HeldStore FreezeForArchive();
  void FreezeForSnapshot(raft::MemberId follower);
  void FreezeForIndex(TaskSlot& claimed);

  const Dependencies deps_;
  ArchiveSpool archive_spool_;
  TaskSlot index_step_;
  TaskSlot index_update_;  // a step that is queued may come after the compaction has begun
};

}  // namespace pintle::server::replica
