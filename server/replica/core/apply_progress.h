// ApplyProgress: how far the log has been applied to the store, and which entries may follow.
//
// Thread: apply; the first two getters from any.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/check.h"
#include "raft/types.h"
#include "server/replica/core/apply_job.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {

class ApplyProgress {
 public:
  explicit ApplyProgress(raft::Index applied_index) : applied_index_(applied_index.value()) {}

  raft::Index applied_index() const {
    return raft::Index(applied_index_.load(std::memory_order_acquire));
  }
  // The term of the last applied no-op. No entry of an earlier term can follow it.
  raft::Term no_op_term() const { return raft::Term(no_op_term_.load(std::memory_order_acquire)); }

  void Advance(raft::Index index) {
    kApplyThread.Check();
    PINTLE_CHECK(index > applied_index(), "the applied index only increases within an epoch");
    applied_index_.store(index.value(), std::memory_order_release);
  }
  void NoOpApplied(raft::Term term) {
    kApplyThread.Check();
    no_op_term_.store(term.value(), std::memory_order_release);
  }

  // Entries are dropped until the next epoch begins.
  void Stop() {
    kApplyThread.Check();
    stopped_ = true;
  }
  // The store's content was replaced by one as of `index`. Returns the new epoch (apply_job.h).
  uint64_t BeginEpoch(raft::Index index) {
    kApplyThread.Check();
    stopped_ = false;
    applied_index_.store(index.value(), std::memory_order_release);
    return ++epoch_;
  }

  bool stopped() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread) { return stopped_; }
  bool Drops(const ApplyJob& job) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread) {
    return job.epoch != epoch_ || stopped_;
  }

 private:
  std::atomic<uint64_t> applied_index_;
  std::atomic<uint64_t> no_op_term_ = 0;
  uint64_t epoch_ ABSL_GUARDED_BY(kApplyThread) = 0;
  bool stopped_ ABSL_GUARDED_BY(kApplyThread) = false;
};

}  // namespace pintle::server::replica
