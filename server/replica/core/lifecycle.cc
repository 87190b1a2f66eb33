#include "server/replica/core/lifecycle.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

bool HasCaughtUp(MemberState state) {
  return state == MemberState::kServing || state == MemberState::kWithoutLeader;
}

bool MayFollow(MemberState from, MemberState to) {
  using enum MemberState;
  switch (to) {
    case kOpening:
      return false;
    case kCatchingUp:
      return from == kOpening || from == kRepairing;
    case kServing:
      return from == kCatchingUp || from == kWithoutLeader;
    case kWithoutLeader:
      return from == kServing;
    case kRepairing:
      return from != kRepairing && from != kStopping;
    case kStopping:
      return from != kStopping;
  }
  return false;
}

}  // namespace

bool Lifecycle::Serves(Access access) const {
  const MemberState now = state();
  switch (access) {
    case Access::kKeys:
      return HasCaughtUp(now);
    case Access::kObjects:
      // By the clock too: after a pause of the process, a request may come before the next tick.
      return now == MemberState::kServing &&
             clock_.Now() - absl::FromUnixNanos(in_step_at_ns_) < kMaxWithoutLeader;
    case Access::kLocalCopy:
      return has_copy_;
    case Access::kStatus:
      return has_copy_ || status_is_public_;
  }
  return false;
}

bool Lifecycle::InStep() const {
  return state() == MemberState::kServing && !lost_leader_ &&
         clock_.Now() - absl::FromUnixNanos(in_step_at_ns_) < election_timeout_;
}

// Long enough for an election, as after a start. Beyond that, etcd clients are better off with
// their next endpoint: etcdctl gives up after 5 s, and a login after 2 s.
absl::Time Lifecycle::DeadlineFor(Access access) const {
  const absl::Time now = clock_.Now();
  if (access == Access::kObjects) return now + absl::Seconds(5) + 2 * election_timeout_;
  return std::max(entered_at_ + absl::Seconds(2) + 2 * election_timeout_, now + absl::Seconds(1));
}

void Lifecycle::WhenServing(Access access, Done done) {
  absl::Status outcome;
  {
    const base::MutexLock lock(mutex_);
    if (Serves(access)) {
      outcome = absl::OkStatus();
    } else if (repairing() || stopping()) {
      outcome = ErrNotServed(state(), access);
    } else if (waiters_.size() >= kMaxWaiters) {
      outcome = ErrTooManyRequests();
    } else {
      waiters_.push_back({access, DeadlineFor(access), std::move(done)});
      return;
    }
  }
  done(std::move(outcome));
}

void Lifecycle::ReleaseWaiters() {
  std::vector<std::pair<Done, absl::Status>> released;
  {
    const base::MutexLock lock(mutex_);
    if (waiters_.empty()) return;
    const absl::Time now = clock_.Now();
    for (Waiter& waiter : std::exchange(waiters_, {})) {
      if (Serves(waiter.access)) {
        released.emplace_back(std::move(waiter.done), absl::OkStatus());
      } else if (repairing() || stopping() || now >= waiter.deadline) {
        released.emplace_back(std::move(waiter.done), ErrNotServed(state(), waiter.access));
      } else {
        waiters_.push_back(std::move(waiter));
      }
    }
  }
  for (auto& [done, outcome] : released) done(std::move(outcome));
}

void Lifecycle::Enter(MemberState next) {
  PINTLE_CHECK(MayFollow(state(), next), NameOf(next));
  state_ = next;
  entered_at_ = clock_.Now();
  if (next != MemberState::kStopping) base::LogInfo("member state: {}", NameOf(next));
}

void Lifecycle::WasInStep(absl::Time time) {
  const bool first = state() == MemberState::kCatchingUp;
  PINTLE_CHECK(first || HasCaughtUp(state()), "the store cannot be trusted");
  if (first || time > absl::FromUnixNanos(in_step_at_ns_)) in_step_at_ns_ = absl::ToUnixNanos(time);
  lost_leader_ = false;
  has_copy_ = true;
  status_is_public_ = false;
  start_.sole_voter_last_index.reset();  // from now on, clients may see more than that
  if (state() != MemberState::kServing) Enter(MemberState::kServing);
}

void Lifecycle::Opened(const Start& start) {
  const base::MutexLock lock(mutex_);
  PINTLE_CHECK(state() == MemberState::kOpening, "opened twice");
  start_ = start;
  status_is_public_ = start.blank_founder;
  Enter(start.rebuilds_store ? MemberState::kRepairing : MemberState::kCatchingUp);
}

void Lifecycle::Applied(raft::Index index, bool has_joined, bool awaits_rise) {
  {
    const base::MutexLock lock(mutex_);
    if (state() != MemberState::kCatchingUp) return;
    // A store on its way through the cluster's history has the users and roles of those times.
    if (has_joined && index >= start_.commit_index) has_copy_ = true;
    if (index > raft::Index{}) status_is_public_ = false;
    const std::optional<raft::Index> last = start_.sole_voter_last_index;
    if (last && index >= *last && !awaits_rise) WasInStep(clock_.Now());
  }
  ReleaseWaiters();
}

void Lifecycle::Tick(bool has_leader) {
  {
    const base::MutexLock lock(mutex_);
    if (!has_leader) lost_leader_ = true;
    if (InStep()) {
      WasInStep(clock_.Now());
    } else if (state() == MemberState::kServing && !Serves(Access::kObjects)) {
      Enter(MemberState::kWithoutLeader);
    }
  }
  ReleaseWaiters();
}

std::optional<Lifecycle::Round> Lifecycle::BeginRound() {
  const base::MutexLock lock(mutex_);
  if (round_under_way_ || repairing() || stopping() || InStep()) return std::nullopt;
  round_under_way_ = true;
  return Round{.begun = clock_.Now(), .repairs = repairs_};
}

void Lifecycle::EndRound(const Round& round, bool confirmed) {
  {
    const base::MutexLock lock(mutex_);
    PINTLE_CHECK(round_under_way_, "the round has ended already");
    round_under_way_ = false;
    // A round that began before a repair says nothing about the new store.
    if (confirmed && round.repairs == repairs_ && !stopping()) WasInStep(round.begun);
  }
  ReleaseWaiters();
}

bool Lifecycle::round_under_way() const {
  const base::MutexLock lock(mutex_);
  return round_under_way_;
}

void Lifecycle::RepairBegan(bool auth_enabled) {
  {
    const base::MutexLock lock(mutex_);
    ++repairs_;
    if (repairing()) return;
    status_is_public_ = has_copy_ && !auth_enabled;
    has_copy_ = false;
    if (!stopping()) Enter(MemberState::kRepairing);
  }
  ReleaseWaiters();
}

void Lifecycle::RepairEnded() {
  const base::MutexLock lock(mutex_);
  if (!stopping()) Enter(MemberState::kCatchingUp);
}

bool Lifecycle::Stop() {
  {
    const base::MutexLock lock(mutex_);
    if (stopping()) return false;
    Enter(MemberState::kStopping);
  }
  ReleaseWaiters();
  return true;
}

}  // namespace pintle::server::replica
