// UploadQueue: the memory for large requests, reserved in the order in which connections ask.
//
// A request reserves its whole size before its client may send the rest of it, so every admitted
// request can complete, whatever the others do. One that is larger than the limit runs alone.
// A connection holds at most one waiting ticket, which bounds the queue, and polls it.
//
// Threads: any; a Ticket belongs to one. Reason: docs/decisions/0013-memory-limits.md.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "base/mutex.h"

namespace pintle::net {

class UploadQueue {
 public:
  // A place in the queue and then a reservation, until it is destroyed. The queue outlives it.
  class Ticket {
   public:
    Ticket(UploadQueue& queue, size_t bytes);
    ~Ticket();
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    bool admitted() const { return admitted_.load(std::memory_order_relaxed); }
    // Its client has stopped sending.
    void MarkStalled() { stalled_ = true; }

   private:
    friend class UploadQueue;

    UploadQueue& queue_;
    const size_t bytes_;
    std::list<Ticket*>::iterator place_;  // until it is admitted
    std::atomic<bool> admitted_ = false;
    bool stalled_ = false;
  };

  explicit UploadQueue(size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  size_t limit_bytes() const { return limit_bytes_; }
  size_t reserved_bytes() const;
  bool has_waiters() const;

  // Permission for one connection to have this window, until the result is destroyed. Together
  // such windows are no larger than the limit. Null: none is left.
  static constexpr int32_t kLargeWindowBytes = 4 << 20;
  std::shared_ptr<void> TakeLargeWindow();

 private:
  void Enter(Ticket& ticket);
  void Leave(Ticket& ticket);
  void Admit() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t limit_bytes_;
  mutable base::Mutex mutex_;
  size_t reserved_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::list<Ticket*> waiting_ ABSL_GUARDED_BY(mutex_);
  size_t large_windows_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t stalls_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::net
