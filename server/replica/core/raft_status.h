// PublishedRaftStatus: Raft's state as of the Driver's last dispatch. It is published before any
// message is sent or entry applied, so it is never behind what a client has seen.
//
// Threads: Publish from the Driver, the rest from any.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/check.h"
#include "base/mutex.h"
#include "raft/ready.h"
#include "raft/types.h"

namespace pintle::server::replica {

struct RaftStatus {
  raft::SoftState soft_state;
  raft::Term term;
  raft::Index commit_index;
  int64_t leader_changes = 0;
  int64_t proposals_failed = 0;
};

class PublishedRaftStatus {
 public:
  RaftStatus Get() const {
    const base::MutexLock lock(mutex_);
    return status_;
  }
  // These two take no lock.
  bool has_leader() const { return has_leader_.load(std::memory_order_relaxed); }
  raft::Term term() const { return raft::Term(term_.load(std::memory_order_relaxed)); }

  void Publish(const RaftStatus& status) {
    PINTLE_CHECK(status.term >= term(), "the term never decreases");
    term_.store(status.term.value(), std::memory_order_relaxed);
    has_leader_.store(status.soft_state.leader != raft::kNoMember, std::memory_order_relaxed);
    const base::MutexLock lock(mutex_);
    status_ = status;
  }

 private:
  std::atomic<uint64_t> term_ = 0;
  std::atomic<bool> has_leader_ = false;
  mutable base::Mutex mutex_;
  RaftStatus status_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
