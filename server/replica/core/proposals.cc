#include "server/replica/core/proposals.h"

#include <algorithm>
#include <utility>

namespace pintle::server::replica {

bool Proposals::Reserve(size_t bytes) {
  const size_t count_before = count_.fetch_add(1, std::memory_order_relaxed);
  const size_t bytes_before = bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (count_before < limit_ && bytes_before + bytes <= kMostBytes) return true;
  Release(1, bytes);
  return false;
}

void Proposals::Release(size_t count, size_t bytes) {
  count_.fetch_sub(count, std::memory_order_relaxed);
  bytes_.fetch_sub(bytes, std::memory_order_relaxed);
}

Intake Proposals::Queue(Proposal proposal, Done& done) {
  const size_t bytes = proposal.payload->size();
  if (!Reserve(bytes)) return Intake::kFull;
  Queued queued{std::move(proposal), std::move(done)};
  const Intake result = queue_.Push(queued);
  if (result == Intake::kClosed) {
    Release(1, bytes);
    done = std::move(queued.done);
  }
  return result;
}

void Proposals::Admit(absl::Time deadline, std::vector<Proposal>& admitted) {
  const base::MutexLock lock(mutex_);
  queue_.Drain([&](Queued& queued) ABSL_NO_THREAD_SAFETY_ANALYSIS {  // runs under the lock
    Waiter& waiter = waiters_[queued.proposal.id];
    waiter.done = std::move(queued.done);
    waiter.payload = queued.proposal.payload;
    waiter.bytes = waiter.payload->size();
    waiter.deadline = deadline;
    waiter.arrival = arrivals_++;
    admitted.push_back(std::move(queued.proposal));
  });
}

Intake Proposals::AddOnce(uint64_t id, size_t bytes, absl::Time deadline, Done& done) {
  const base::MutexLock lock(mutex_);
  if (closed_) return Intake::kClosed;
  if (!Reserve(bytes)) return Intake::kFull;
  waiters_[id] = Waiter{std::move(done), nullptr, bytes, deadline, arrivals_++};
  return Intake::kJoined;
}

bool Proposals::MarkSent(uint64_t id, uint64_t term) {
  std::vector<Proposal> one{{id, nullptr}};
  MarkSent(one, term);
  return !one.empty();
}

void Proposals::MarkSent(std::vector<Proposal>& proposals, uint64_t term) {
  const base::MutexLock lock(mutex_);
  std::erase_if(proposals, [&](const Proposal& proposal) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto it = waiters_.find(proposal.id);
    if (it != waiters_.end()) it->second.sent_in_term = term;
    return it == waiters_.end();
  });
}

std::optional<Proposals::Done> Proposals::TakeLocked(uint64_t id) {
  const auto it = waiters_.find(id);
  if (it == waiters_.end()) return std::nullopt;
  std::optional<Done> done = std::move(it->second.done);
  Release(1, it->second.bytes);
  waiters_.erase(it);
  return done;
}

std::vector<uint64_t> Proposals::IdsWhere(absl::FunctionRef<bool(const Waiter&)> wanted) const {
  std::vector<std::pair<uint64_t, uint64_t>> by_arrival;
  for (const auto& [id, waiter] : waiters_) {
    if (wanted(waiter)) by_arrival.emplace_back(waiter.arrival, id);
  }
  std::ranges::sort(by_arrival);
  std::vector<uint64_t> ids;
  ids.reserve(by_arrival.size());
  for (const auto& [arrival, id] : by_arrival) ids.push_back(id);
  return ids;
}

void Proposals::WaitOn(uint64_t id) {
  const base::MutexLock lock(mutex_);
  const auto it = waiters_.find(id);
  if (it == waiters_.end()) return;
  patient_.emplace(id, std::move(it->second.done));
  Release(0, it->second.bytes);
  waiters_.erase(it);
}

std::optional<Proposals::Done> Proposals::Take(uint64_t id) {
  const base::MutexLock lock(mutex_);
  auto patient = patient_.extract(id);
  if (!patient) return TakeLocked(id);
  Release(1, 0);
  return std::move(patient.mapped());
}

std::vector<std::optional<Proposals::Done>> Proposals::TakeMany(std::span<const uint64_t> ids) {
  std::vector<std::optional<Done>> taken;
  if (ids.empty()) return taken;
  taken.reserve(ids.size());
  const base::MutexLock lock(mutex_);
  for (const uint64_t id : ids) taken.push_back(TakeLocked(id));
  return taken;
}

std::vector<Proposals::Done> Proposals::TakeExpired(absl::Time now) {
  std::vector<Done> expired;
  const base::MutexLock lock(mutex_);
  for (const uint64_t id : IdsWhere([now](const Waiter& each) { return each.deadline <= now; }))
    expired.push_back(*TakeLocked(id));
  return expired;
}

Proposals::Lost Proposals::TakeLostBefore(uint64_t term) {
  const auto is_lost = [term](const Waiter& waiter) {
    return waiter.sent_in_term != kNotSent && waiter.sent_in_term < term;
  };
  Lost lost;
  const base::MutexLock lock(mutex_);
  for (const uint64_t id : IdsWhere(is_lost)) {
    Waiter& waiter = waiters_.at(id);
    if (waiter.payload) {
      waiter.sent_in_term = kNotSent;
      lost.again.push_back({id, waiter.payload});
    } else {
      lost.answer.push_back(*TakeLocked(id));
    }
  }
  return lost;
}

void Proposals::SentMayBeApplied() {
  const base::MutexLock lock(mutex_);
  for (auto& [id, waiter] : waiters_) {
    if (waiter.sent_in_term != kNotSent) waiter.sent_in_term = kNeverLost;
  }
}

std::vector<Proposals::Done> Proposals::TakeAll() {
  std::vector<Done> all;
  const base::MutexLock lock(mutex_);
  closed_ = true;
  for (const uint64_t id : IdsWhere([](const Waiter&) { return true; }))
    all.push_back(*TakeLocked(id));
  Release(patient_.size(), 0);
  for (auto& [id, done] : std::exchange(patient_, {})) all.push_back(std::move(done));
  queue_.Close([&](Queued& queued) {
    Release(1, queued.proposal.payload->size());
    all.push_back(std::move(queued.done));
  });
  return all;
}

}  // namespace pintle::server::replica
