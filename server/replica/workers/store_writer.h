// StoreWriter: the store thread's work, one turn at a time: what apply has left in the store's
// queue (storage/store/write_behind.h) goes to the disk, and garbage is rewritten in between.
//
// There is no hurry: the log has it all. What waits is written when it is much, or at the next
// tick, so that a lone put wakes nobody for it. A full disk is waited for: the flush is tried
// again at every Step, and apply goes on until the queue is full. Any other failure is told once;
// nothing more is written until there is another store.
//
// Threads: Step from the store thread (the simulator's only one), Use and Waits from apply, the
// rest from any. Owner: Member.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>

#include "absl/status/status.h"
#include "server/replica/clock.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/counters.h"
#include "server/replica/space/defragment_scheduler.h"
#include "server/replica/store/active_store.h"
#include "server/replica/workers/apply_worker.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class StoreWriter final : public ActiveStore::Writer {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    StoreMailbox& store_mailbox;
    ApplyWorker& apply_worker;
    DefragmentScheduler& defragment;
  };
  explicit StoreWriter(const Dependencies& dependencies) : deps_(dependencies) {}

  BatchQueue<StoreMailbox::WakeUp>& queue() { return deps_.store_mailbox.queue(); }

  void Use(std::shared_ptr<storage::WriteBehind> store) override;
  void Waits(size_t bytes) override;

  // Writes all that waits.
  void Step();
  // The last Step found no room on the disk: come back in a while, also when nothing is queued.
  bool waits_for_room() const { return deps_.store_mailbox.waits_for_room(); }

 private:
  bool WriteNext();
  absl::StatusOr<bool> WriteAndMaintain();
  void NoteRoom(bool room);

  const Dependencies deps_;
  std::mutex mutex_;  // held while one batch is written
  std::shared_ptr<storage::WriteBehind> store_;
};

}  // namespace pintle::server::replica
