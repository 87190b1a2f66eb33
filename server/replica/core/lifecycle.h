// Lifecycle: the member's state, and the one rule for what it may serve (docs/decisions/0020).
//
//   opening ─▶ catching up ─▶ serving ◀─▶ without leader        any state ─▶ stopping
//                  ▲             │              │
//                  └──────── repairing ◀────────┘ (also from opening and catching up)
//
//                    kKeys   kObjects   kLocalCopy    kStatus
//   catching up        -        -       with a copy   with a copy, or with nothing to protect
//   serving           yes      yes         yes         yes
//   without leader    yes       -          yes         yes
//   repairing          -        -           -          if etcd authentication was off
//
// A member catches up in a round: a linearizable read of its own, which needs no write. It is then
// in step for as long as it ticks on time and knows a leader; after that it takes a new round.
//
// Threads: any. Queries take no lock, and callbacks run without it. Bound: kMaxWaiters.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "raft/types.h"
#include "server/replica/clock.h"
#include "server/replica/member_state.h"

namespace pintle::server::replica {

class Lifecycle {
 public:
  static constexpr absl::Duration kMaxWithoutLeader = absl::Seconds(30);
  static constexpr size_t kMaxWaiters = 100'000;

  Lifecycle(const Clock& clock, absl::Duration election_timeout)
      : clock_(clock), election_timeout_(election_timeout) {}

  MemberState state() const { return state_; }
  bool repairing() const { return state() == MemberState::kRepairing; }
  bool stopping() const { return state() == MemberState::kStopping; }
  bool Serves(Access access) const;
  // The local copy lags by no more than replication takes, as far as the member can tell.
  bool InStep() const;
  // It has started without data as an initial member, and has applied nothing since.
  bool is_blank_founder() const { return state() == MemberState::kCatchingUp && status_is_public_; }

  // Calls `done` once the access is served, or with ErrNotServed after a few seconds.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void WhenServing(Access access, Done done);

  struct Start {
    raft::Index commit_index;  // the local copy is complete once this is applied
    // Set for a sole voter, whose log holds everything that was ever committed.
    std::optional<raft::Index> sole_voter_last_index;
    bool blank_founder = false;  // of a new cluster, and knows only its own flags
    bool rebuilds_store = false;
  };
  void Opened(const Start& start);
  // Only needed while catching up. `has_joined`: the store records this member's own first start.
  // `awaits_rise`: its feature level is too low to serve, even for a sole voter.
  void Applied(raft::Index index, bool has_joined, bool awaits_rise = false);
  void Tick(bool has_leader);

  struct Round {
    absl::Time begun;
    uint64_t repairs = 0;
  };
  // nullopt: none is needed, or one is under way. Otherwise the caller reads, then calls EndRound.
  std::optional<Round> BeginRound();
  void EndRound(const Round& round, bool confirmed);
  bool round_under_way() const;

  void RepairBegan(bool auth_enabled);
  void RepairEnded();
  // False: it was stopping already.
  bool Stop();

 private:
  struct Waiter {
    Access access;
    absl::Time deadline;
    Done done;
  };

  void Enter(MemberState next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void WasInStep(absl::Time time) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Time DeadlineFor(Access access) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReleaseWaiters() ABSL_LOCKS_EXCLUDED(mutex_);

  const Clock& clock_;
  const absl::Duration election_timeout_;

  // Written under the mutex.
  std::atomic<MemberState> state_ = MemberState::kOpening;
  std::atomic<bool> has_copy_ = false;
  std::atomic<bool> status_is_public_ = false;
  std::atomic<bool> lost_leader_ = false;
  std::atomic<int64_t> in_step_at_ns_ = 0;  // of the clock; set once it has caught up

  mutable base::Mutex mutex_;
  Start start_ ABSL_GUARDED_BY(mutex_);
  absl::Time entered_at_ ABSL_GUARDED_BY(mutex_);  // the state
  uint64_t repairs_ ABSL_GUARDED_BY(mutex_) = 0;
  bool round_under_way_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
