// The threads of a member, as roles that code can check for:
//
//   int ticks_ ABSL_GUARDED_BY(kLoopThread);
//   void Tick() { kLoopThread.Check(); ++ticks_; }
//
// clang rejects an access without the check, and the check stops the process on the wrong thread.
// A worker's Step takes its role, so the checks also hold in the simulator, where one thread plays
// them all, and on the loop while it applies cheap entries itself.
#pragma once

#include <atomic>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "base/check.h"

namespace pintle::server::replica {

class ABSL_LOCKABLE ThreadRole {
 public:
  constexpr explicit ThreadRole(const char* name) : name_(name) {}

  void Check() const ABSL_ASSERT_EXCLUSIVE_LOCK() { PINTLE_CHECK(current == this, name_); }

  // The calling thread has this role, and no other, until the scope ends.
  class ABSL_SCOPED_LOCKABLE Scope {
   public:
    explicit Scope(const ThreadRole& role) ABSL_EXCLUSIVE_LOCK_FUNCTION(role)
        : previous_(std::exchange(current, &role)) {}
    ~Scope() ABSL_UNLOCK_FUNCTION() { current = previous_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    const ThreadRole* const previous_;
  };

 private:
  static constinit inline thread_local const ThreadRole* current = nullptr;

  const char* const name_;
};

inline constexpr ThreadRole kLoopThread("must run on the main loop");
inline constexpr ThreadRole kLogThread("must run on the log thread");
inline constexpr ThreadRole kApplyThread("must run on the apply thread");
inline constexpr ThreadRole kStoreThread("must run on the store thread");
inline constexpr ThreadRole kSnapshotThread("must run on the snapshot thread");

// Bounds another thread's queue to one task of a kind. Any thread.
class TaskSlot {
 public:
  // False: the task is queued already.
  bool Claim() { return !claimed_.exchange(true); }
  void Release() { PINTLE_CHECK(claimed_.exchange(false), "the task was not queued"); }

 private:
  std::atomic<bool> claimed_ = false;
};

}  // namespace pintle::server::replica
