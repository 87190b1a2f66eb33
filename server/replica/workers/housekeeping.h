// Housekeeping: everything that a member does periodically besides Raft, in one list.
//
// Thread: the main loop. Work that reads or writes a disk is posted to another thread.
#pragma once

#include <cstdint>

#include "kv/store.h"
#include "server/replica/clock.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {

class AutoCompactor;
class DefragmentScheduler;
class Driver;
class IndexKeeper;
class Integrity;
class LeaseAsker;
class LeaseExpiry;
class Lifecycle;
class MembershipDuties;
class PeerDirectory;
class Quota;
class RequestIntake;
class SnapshotWorker;
class SpaceControl;
class StoreFreezer;
class StoreRepair;
class StoreScanner;
class StoreWriter;

class Housekeeping {
 public:
  struct Dependencies {
    const Clock& clock;
    const kv::Store& store;
    Lifecycle& lifecycle;
    RequestIntake& intake;
    Driver& driver;
    MembershipDuties& membership;
    PeerDirectory& peers;
    LeaseAsker& lease_asker;
    LeaseExpiry& lease_expiry;
    StoreWriter& store_writer;
    SnapshotWorker& snapshot_worker;
    StoreScanner& scanner;
    StoreFreezer& freezer;
    IndexKeeper& index_keeper;
    StoreRepair& repair;
    Integrity& integrity;
    SpaceControl& space_control;
    DefragmentScheduler& defragment;
    Quota& quota;
    AutoCompactor& auto_compactor;
  };
  explicit Housekeeping(const Dependencies& dependencies) : deps_(dependencies) {}

  // Once per heartbeat interval.
  void Tick(Replica& replica);
  // A leader is known. Starts a round of catching up, if the lifecycle needs one.
  void CatchUp();

 private:
  void TickStorage(bool leads);
  void RetryRepair(bool leads);

  const Dependencies deps_;
  uint64_t ticks_ ABSL_GUARDED_BY(kLoopThread) = 0;
};

}  // namespace pintle::server::replica
