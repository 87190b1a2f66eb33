// Proposals: who waits for which request id.
//
// A request is added before its payload goes to raft and leaves exactly once: applied, timed out,
// or at shutdown. What raft lost for certain is proposed again, with the same id, until its time is
// up: nobody's request fails because leaders change. Bounds: `limit` waiting requests, kMostBytes.
//
// Threads: any. An I/O thread only queues its request (intake_queue.h). The main loop and apply
// share one mutex, which they take per batch.
//
// Lost for certain, and why a second proposal can not make it two: a payload that was given to raft
// in term T becomes an entry of term T or none (a forwarded one carries T, and only the leader of T
// takes it; raft/message.h). Once the no-op of a later term is applied, no entry of T can still be
// committed (thesis §3.6), and all that were have been applied, and answered, before it. A store
// that jumps over entries (a snapshot) breaks the last step: SentMayBeApplied.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "raft/entry.h"
#include "server/replica/core/intake_queue.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

class Proposals {
 public:
  using Done = LocalMember::ProposeDone;

  static constexpr size_t kMostBytes = size_t{256} << 20;

  struct Proposal {
    uint64_t id = 0;
    raft::Payload payload;
  };

  // `first_id` is random, so that an entry of an earlier run or of another member is never taken
  // for the outcome of a request of this one.
  Proposals(size_t limit, uint64_t first_id) : limit_(limit), first_id_(first_id) {}

  uint64_t NewId() { return first_id_ + ids_.fetch_add(1, std::memory_order_relaxed); }
  // False: NewId has not made it.
  bool MayBeOwn(uint64_t id) const { return id - first_id_ < uint64_t{1} << 56; }

  size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  // Queue would now reject that many bytes.
  bool IsFullFor(size_t bytes) const {
    return size() >= limit_ || bytes_.load(std::memory_order_relaxed) + bytes > kMostBytes;
  }
  // `done` is left untouched unless the result is kFirst or kJoined.
  Intake Queue(Proposal proposal, Done& done);
  // Main loop: what was queued now waits until `deadline`, and is appended to `admitted`.
  void Admit(absl::Time deadline, std::vector<Proposal>& admitted);
  // Both steps for a request that would not be the same any more if it were proposed again: when it
  // is lost, it fails.
  Intake AddOnce(uint64_t id, size_t bytes, absl::Time deadline, Done& done);

  // Raft has taken it, in that term. False: nobody waits for it any more.
  bool MarkSent(uint64_t id, uint64_t term);
  // The same for many. It removes those that nobody waits for.
  void MarkSent(std::vector<Proposal>& proposals, uint64_t term);

  // It is applied; what it has begun takes as long as it takes. It is neither lost nor late any
  // more, and waits for Take.
  void WaitOn(uint64_t id);

  std::optional<Done> Take(uint64_t id);
  // Many at once, one lock; the place of an id that nobody waits for is empty.
  std::vector<std::optional<Done>> TakeMany(std::span<const uint64_t> ids);
  std::vector<Done> TakeExpired(absl::Time now);

  struct Lost {                   // as they came
    std::vector<Proposal> again;  // still wait, and count as not sent
    std::vector<Done> answer;
  };
  // The no-op of `term` is applied: all that was sent in an earlier term.
  Lost TakeLostBefore(uint64_t term);
  // The store has got another content, which may hold some of what was sent: none of it is lost for
  // certain any more. It is applied, or times out.
  void SentMayBeApplied();

  // As they came. Nothing can be queued or added after it.
  std::vector<Done> TakeAll();
  size_t size() const { return count_.load(std::memory_order_relaxed); }

 private:
  static constexpr uint64_t kNotSent = 0;
  static constexpr uint64_t kNeverLost = UINT64_MAX;

  struct Queued {
    Proposal proposal;
    Done done;
  };
  struct Waiter {
    Done done;
    raft::Payload payload;  // null: it is not proposed again
    size_t bytes = 0;
    absl::Time deadline;
    uint64_t arrival = 0;
    uint64_t sent_in_term = kNotSent;
  };

  bool Reserve(size_t bytes);
  void Release(size_t count, size_t bytes);
  std::optional<Done> TakeLocked(uint64_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // As they came, not in the order of the hash map: a simulation has one history only.
  std::vector<uint64_t> IdsWhere(absl::FunctionRef<bool(const Waiter&)> wanted) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t limit_;
  const uint64_t first_id_;
  std::atomic<uint64_t> ids_ = 0;
  std::atomic<size_t> count_ = 0;  // queued, waiting or patient
  std::atomic<size_t> bytes_ = 0;
  IntakeQueue<Queued> queue_;

  mutable base::Mutex mutex_;
  absl::flat_hash_map<uint64_t, Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  std::map<uint64_t, Done> patient_ ABSL_GUARDED_BY(mutex_);  // WaitOn
  uint64_t arrivals_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace pintle::server::replica
