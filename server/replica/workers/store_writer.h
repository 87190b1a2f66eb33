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

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>

#include "absl/status/status.h"
#include "server/replica/clock.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/counters.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class ApplyWorker;
class DefragmentScheduler;

class StoreWriter {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    ApplyWorker& apply_worker;
    DefragmentScheduler& defragment;
  };
  explicit StoreWriter(const Dependencies& dependencies) : deps_(dependencies) {}

  struct SomethingWaits {};
  BatchQueue<SomethingWaits>& queue() { return queue_; }
  // From now on it is this one that is written to. Waits for a write that is under way.
  void Use(std::shared_ptr<storage::WriteBehind> store);

  // So much waits in the store's queue.
  void Waits(size_t bytes);
  void Tick();
  // The store is flushed once all that waits is written.
  void RequestFlush();

  // Writes all that waits.
  void Step();
  // The last Step found no room on the disk: come back in a while, also when nothing is queued.
  bool waits_for_room() const { return waits_for_room_.load(std::memory_order_relaxed); }

 private:
  bool WriteNext();
  absl::StatusOr<bool> WriteAndMaintain();
  void NoteRoom(bool room);

  const Dependencies deps_;
  BatchQueue<SomethingWaits> queue_;
  std::mutex mutex_;  // held while one batch is written
  std::shared_ptr<storage::WriteBehind> store_;
  std::atomic<bool> something_waits_{false};  // and nobody has been woken for it
  std::atomic<bool> waits_for_room_{false};
  std::atomic<bool> flush_requested_{false};
};

}  // namespace pintle::server::replica
