// DefragmentScheduler: takes a pass of the Defragmenter from thread to thread.
//
//   main loop   keeps the store thread going
//   apply       admits a request, once the compactions before it have finished
//   store       begins the pass, and rewrites the segments
//   snapshot    measures the result and responds
#pragma once

#include <atomic>

#include "absl/status/statusor.h"
#include "kv/store.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/space/defragmenter.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/store/index_keeper.h"
#include "server/replica/store/store_repair.h"
#include "server/storage/data_dir.h"

namespace pintle::server::replica {

class DefragmentScheduler {
 public:
  struct Dependencies {
    const storage::DataDir& data_dir;
    const kv::Store& store;
    StoreRepair& repair;
    Defragmenter& defragmenter;
    DiskSpace& disk_space;
    IndexKeeper& index_keeper;
    ApplyMailbox& apply_mailbox;
    StoreMailbox& store_mailbox;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit DefragmentScheduler(const Dependencies& dependencies) : deps_(dependencies) {}

  // Any thread, and `done` on any.
  void Request(Defragmenter::Done done);
  // Main loop.
  void Tick();
  // Store thread. True: there is more to do at once.
  absl::StatusOr<bool> Step(storage::WriteBehind& store, bool idle);

 private:
  void ScheduleAdmission();
  void ScheduleFinish();

  const Dependencies deps_;
  TaskSlot admission_, finish_;
  std::atomic<int> finish_in_ticks_ = 0;
};

}  // namespace pintle::server::replica
