// StoreScanner: runs the slow reads of the store and its disks at a bounded rate: hashes, the
// corruption check, and the measurement of free space.
//
// Thread: snapshot. The Schedule functions post to it from any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "server/replica/clock.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/counters.h"
#include "server/replica/integrity/abstention.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/kv_hashes.h"
#include "server/replica/space/defragmenter.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/store/store_repair.h"

namespace pintle::server::replica {

class StoreScanner {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    const Lifecycle& lifecycle;
    const Defragmenter& defragmenter;
    KvHashes& kv_hashes;
    ContentCheck& content_check;
    Integrity& integrity;
    Abstention& abstention;
    StoreRepair& repair;
    DiskSpace& disk_space;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit StoreScanner(const Dependencies& dependencies) : deps_(dependencies) {}

  void ScheduleTick();
  void ScheduleKvHash(int64_t revision, KvHashes::Done done);
  void ScheduleContentHash(KvHashes::Done done);
  // `view` is the first one after the compaction, and nothing in it is deleted yet.
  void ScheduleCompactionHash(const kv::ReadView& view, kv::KvHashSpan span);

 private:
  absl::Status CheckAvailable() const;
  KvHashes::Done Timed(base::Histogram<15>& times, KvHashes::Done done) const;
  void ScheduleHashing();
  void Tick();
  void StepHashes();
  void StepContentCheck();

  const Dependencies deps_;
  TaskSlot tick_, hashing_;
  std::atomic<uint64_t> ticks_ = 0;
  uint64_t measured_period_ ABSL_GUARDED_BY(kSnapshotThread) = 0;
};

}  // namespace pintle::server::replica
