// StoreMailbox: wakes the store thread, and tells whether that thread is waiting for disk space.
// The batches themselves wait in storage::WriteBehind.
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "server/replica/core/batch_queue.h"

namespace pintle::server::replica {

class StoreMailbox {
 public:
  struct WakeUp {
    std::function<void()> write;  // may be empty
  };

  void Wake() { queue_.Push({}); }
  // For a small file outside the store. A caller has one write queued at most.
  void Post(std::function<void()> write) { queue_.Push({std::move(write)}); }
  // There is work that can wait for the next WakeIfDirty, so that a lone put wakes no thread.
  void MarkDirty() { dirty_ = true; }
  void WakeIfDirty() {
    if (dirty_.exchange(false)) Wake();
  }
  // The store is flushed once all waiting batches are written.
  void RequestFlush() {
    if (!flush_requested_.exchange(true)) Wake();
  }

  // The last write failed because the disk is full.
  bool waits_for_room() const { return waits_for_room_.load(std::memory_order_relaxed); }
  // The number of the write that is under way.
  std::optional<uint64_t> pending_write() const {
    const uint64_t edges = write_edges_;
    return edges % 2 == 1 ? std::optional(edges) : std::nullopt;
  }

  // For the consumer.
  void BeginWrite() { ++write_edges_; }
  void EndWrite() { ++write_edges_; }
  BatchQueue<WakeUp>& queue() { return queue_; }
  bool TakeFlushRequest() { return flush_requested_.exchange(false); }
  void set_waits_for_room(bool waits) { waits_for_room_ = waits; }

 private:
  BatchQueue<WakeUp> queue_;
  std::atomic<uint64_t> write_edges_ = 0;
  std::atomic<bool> dirty_ = false;
  std::atomic<bool> flush_requested_ = false;
  std::atomic<bool> waits_for_room_ = false;
};

}  // namespace pintle::server::replica
