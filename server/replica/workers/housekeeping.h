// Housekeeping: everything that a member does periodically besides Raft, in one list.
//
// Thread: the main loop. Work that reads or writes a disk is posted to another thread.
#pragma once

#include <cstdint>

#include "kv/store.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/peer_directory.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/raft_control.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/stall_watch.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/damage/record_repair.h"
#include "server/replica/damage/scrubber.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/store_scanner.h"
#include "server/replica/leases/lease_asker.h"
#include "server/replica/leases/lease_expiry.h"
#include "server/replica/requests/request_intake.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/space/auto_compactor.h"
#include "server/replica/space/defragment_scheduler.h"
#include "server/replica/space/early_compactor.h"
#include "server/replica/space/quota.h"
#include "server/replica/space/space_control.h"
#include "server/replica/space/space_sharing.h"
#include "server/replica/store/index_keeper.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/timelines/timeline_keeper.h"
#include "server/replica/workers/membership_duties.h"

namespace pintle::server::replica {

class Housekeeping {
 public:
  struct Dependencies {
    const Clock& clock;
    const kv::Store& store;
    Lifecycle& lifecycle;
    RequestIntake& intake;
    const PublishedRaftStatus& raft_status;
    LoopMailbox& loop_mailbox;
    MembershipDuties& membership;
    const Cluster& cluster;
    PeerDirectory& peers;
    TimelineKeeper& timelines;
    LeaseAsker& lease_asker;
    LeaseExpiry& lease_expiry;
    StoreMailbox& store_mailbox;
    SnapshotMailbox& snapshot_mailbox;
    StoreScanner& scanner;
    StoreFreezer& freezer;
    IndexKeeper& index_keeper;
    StoreRepair& repair;
    RecordRepair& record_repair;
    Scrubber& scrubber;
    ValueCheck& value_check;
    Integrity& integrity;
    SpaceControl& space_control;
    DefragmentScheduler& defragment;
    Quota& quota;
    AutoCompactor& auto_compactor;
    EarlyCompactor& early_compactor;
    SpaceSharing& space_sharing;
  };
  explicit Housekeeping(const Dependencies& dependencies) : deps_(dependencies) {}

  // Once per heartbeat interval.
  void Tick(Replica& replica, RaftControl& control);
  // Once per kBackgroundTick: all work whose rate is limited.
  void TickBackground(Replica& replica, RaftControl& control);
  // A leader is known. Starts a round of catching up, if the lifecycle needs one. Old data
  // waits for the rise of its feature level first, and a restored cluster begins its timeline.
  void CatchUp();
  void EntriesApplied(Replica& replica);
  // Part of Tick, and called once before the threads start.
  void SampleProgress(const Replica& replica);
  // Any thread.
  WriteProgress progress() const { return stalls_.progress(); }

 private:
  void KeepTermAhead(raft::RawNode& node);
  raft::Term TermOfRestore();
  void TickStorage(bool leads, RaftControl& control);
  void ContinueRepair(bool leads);

  const Dependencies deps_;
  StallWatch stalls_;
  raft::Term term_of_restore_ ABSL_GUARDED_BY(kLoopThread);  // 0: not drawn yet
  bool waits_for_rise_ ABSL_GUARDED_BY(kLoopThread) = false;
  uint64_t ticks_behind_rival_ ABSL_GUARDED_BY(kLoopThread) = 0;
  uint64_t ticks_ ABSL_GUARDED_BY(kLoopThread) = 0;
  uint64_t background_ticks_ ABSL_GUARDED_BY(kLoopThread) = 0;
};

}  // namespace pintle::server::replica
