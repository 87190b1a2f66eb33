// LogMailbox: the log thread's input, and whether that thread is waiting for disk space.
//
// Threads: any. Bound: Raft's limit on uncommitted bytes, and SpaceControl's throttle.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/replica.h"

namespace pintle::server::replica {

class LogMailbox {
 public:
  void Persist(PersistJob job) {
    PINTLE_CHECK(job.number != raft::ReadyNumber{}, "a job without a number only truncates");
    queue_.Push(std::move(job));
  }
  // Earlier entries are no longer needed. The WAL is truncated after one of the next writes.
  void DropBefore(raft::Index first_kept) {
    first_kept_.store(first_kept.value(), std::memory_order_relaxed);
  }
  // Truncates without waiting for a write.
  void DropNow() { queue_.Push({}); }

  // The last write failed because the disk is full.
  bool waits_for_room() const { return waits_for_room_.load(std::memory_order_relaxed); }

  // For the consumer.
  BatchQueue<PersistJob>& queue() { return queue_; }
  raft::Index first_kept() const {
    return raft::Index(first_kept_.load(std::memory_order_relaxed));
  }
  void set_waits_for_room(bool waits) { waits_for_room_ = waits; }

 private:
  BatchQueue<PersistJob> queue_;
  std::atomic<uint64_t> first_kept_ = 0;
  std::atomic<bool> waits_for_room_ = false;
};

}  // namespace pintle::server::replica
