#include "server/replica/core/read_gate.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace pintle::server::replica {

Intake ReadGate::Queue(Done& done, bool applied) {
  Reader reader{{}, std::move(done), applied};
  const bool fits = size_.fetch_add(1, std::memory_order_relaxed) < limit_;
  const Intake result = fits ? queue_.Push(reader) : Intake::kFull;
  if (IsRejected(result)) {
    size_.fetch_sub(1, std::memory_order_relaxed);
    done = std::move(reader.done);
  }
  return result;
}

bool ReadGate::Admit(absl::Time deadline) {
  constexpr size_t kUsualReaders = 32;
  const base::MutexLock lock(mutex_);
  const bool first = waiting_.empty();
  waiting_.reserve(kUsualReaders);
  queue_.Drain([&](Reader& reader) ABSL_NO_THREAD_SAFETY_ANALYSIS {  // runs under the lock
    reader.deadline = deadline;
    waiting_.push_back(std::move(reader));
  });
  return first;
}

bool ReadGate::round_in_flight() const {
  const base::MutexLock lock(mutex_);
  return rounds_.contains(newest_round_);
}

bool ReadGate::Begin(raft::ReadId id) {
  const base::MutexLock lock(mutex_);
  if (waiting_.empty()) return false;
  newest_round_ = id;
  rounds_[id] = std::exchange(waiting_, {});
  return true;
}

std::vector<ReadGate::Done> ReadGate::Release(Readers readers) {
  std::vector<Done> free;
  free.reserve(readers.size());
  for (Reader& reader : readers) free.push_back(std::move(reader.done));
  size_ -= free.size();
  return free;
}

std::vector<ReadGate::Done> ReadGate::Confirmed(raft::ReadId id, raft::Index index) {
  const base::MutexLock lock(mutex_);
  const auto round = rounds_.extract(id);
  if (round.empty()) return {};
  if (index <= applied_index_) return Release(std::move(round.mapped()));
  Readers& readers = round.mapped();
  const auto waits = std::stable_partition(readers.begin(), readers.end(),
                                           [](const Reader& reader) { return !reader.applied; });
  if (waits != readers.end()) {
    std::ranges::move(waits, readers.end(), std::back_inserter(confirmed_[index]));
    readers.erase(waits, readers.end());
  }
  return Release(std::move(readers));
}

void ReadGate::Dropped(raft::ReadId id) {
  const base::MutexLock lock(mutex_);
  const auto round = rounds_.extract(id);
  if (!round.empty()) std::ranges::move(round.mapped(), std::back_inserter(waiting_));
}

std::vector<ReadGate::Done> ReadGate::Applied(raft::Index index) {
  const base::MutexLock lock(mutex_);
  applied_index_ = index;
  std::vector<Done> free;
  while (!confirmed_.empty() && confirmed_.begin()->first <= index) {
    std::ranges::move(Release(std::move(confirmed_.begin()->second)), std::back_inserter(free));
    confirmed_.erase(confirmed_.begin());
  }
  return free;
}

void ReadGate::Rewound(raft::Index index) {
  const base::MutexLock lock(mutex_);
  applied_index_ = index;
}

void ReadGate::DropExpired(Readers& readers, absl::Time now, std::vector<Done>& expired) {
  const auto late =
      std::stable_partition(readers.begin(), readers.end(),
                            [now](const Reader& reader) { return reader.deadline > now; });
  std::ranges::move(
      Release(Readers(std::make_move_iterator(late), std::make_move_iterator(readers.end()))),
      std::back_inserter(expired));
  readers.erase(late, readers.end());
}

std::vector<ReadGate::Done> ReadGate::TakeExpired(absl::Time now) {
  const base::MutexLock lock(mutex_);
  std::vector<Done> expired;
  DropExpired(waiting_, now, expired);
  for (auto& [id, readers] : rounds_) DropExpired(readers, now, expired);
  for (auto& [index, readers] : confirmed_) DropExpired(readers, now, expired);
  return expired;
}

std::vector<ReadGate::Done> ReadGate::TakeAll() {
  {
    const base::MutexLock lock(mutex_);
    queue_.Close([waiting = &waiting_](Reader& reader) { waiting->push_back(std::move(reader)); });
  }
  return TakeExpired(absl::InfiniteFuture());
}

}  // namespace pintle::server::replica
