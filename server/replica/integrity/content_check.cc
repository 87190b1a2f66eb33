#include "server/replica/integrity/content_check.h"

#include <utility>

#include "base/fault_point.h"

namespace pintle::server::replica {

void ContentCheck::Begin(std::shared_ptr<const kv::BackendReader> content, raft::Index index) {
  if (busy()) return;
  auto check =
      std::make_shared<Check>(Check{kv::ContentHash(std::move(content)), {.index = index}});
  base::FaultPoint("check.begun");
  const base::MutexLock lock(mutex_);
  std::swap(check_, check);
  busy_ = true;
}

absl::StatusOr<std::optional<Checkpoint>> ContentCheck::Step() {
  std::shared_ptr<Check> check;
  {
    const base::MutexLock lock(mutex_);
    check = check_;
  }
  if (check == nullptr) return std::nullopt;
  const absl::Status read = check->hash.Step(kBytesPerStep);
  base::FaultPoint("check.slice_read");
  const base::MutexLock lock(mutex_);
  if (check_ != check) return std::nullopt;  // dropped: it says nothing about the new store
  ++check->progress.steps;
  if (read.ok() && !check->hash.done()) return std::nullopt;
  check_.reset();
  busy_ = false;
  if (!read.ok()) return read;
  return Checkpoint{Checkpoint::Kind::kContent, check->progress.index, check->hash.hash()};
}

std::optional<ContentCheck::Progress> ContentCheck::progress() const {
  const base::MutexLock lock(mutex_);
  if (check_ == nullptr) return std::nullopt;
  return check_->progress;
}

void ContentCheck::Drop() {
  std::shared_ptr<Check> dropped;  // freed outside the lock
  const base::MutexLock lock(mutex_);
  std::swap(dropped, check_);
  busy_ = false;
}

}  // namespace pintle::server::replica
