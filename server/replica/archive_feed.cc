#include "server/replica/archive_feed.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace pintle::server::replica {

bool ArchiveFeed::NeedsHold(int64_t revision) const {
  const base::MutexLock lock(mutex_);
  return revision > released_ && (held_.empty() || revision > held_.back().revision);
}

void ArchiveFeed::Hold(HeldStore held) {
  const base::MutexLock lock(mutex_);
  held_.push_back(std::move(held));
  if (held_.size() > kMaxHeld) held_.pop_front();
}

void ArchiveFeed::LimitHeld(uint64_t store_bytes) {
  const base::MutexLock lock(mutex_);
  while (HeldBytes() > std::max(kMinHeldBytesLimit, store_bytes)) held_.pop_front();
}

void ArchiveFeed::Release(int64_t archived_revision) {
  DropHeldThrough(archived_revision);
  local_marks_.Release(archived_revision);
  const base::MutexLock lock(mutex_);
  if (std::exchange(released_, archived_revision) != archived_revision) NoteProgress();
}

int64_t ArchiveFeed::released() const {
  const base::MutexLock lock(mutex_);
  return released_;
}

void ArchiveFeed::DropHeldThrough(int64_t revision) {
  std::vector<HeldStore> dropped;  // freed outside the lock
  const base::MutexLock lock(mutex_);
  for (; !held_.empty() && held_.front().revision <= revision; held_.pop_front())
    dropped.push_back(std::move(held_.front()));
}

std::optional<HeldStore> ArchiveFeed::HeldAfter(int64_t archived_revision) const {
  const base::MutexLock lock(mutex_);
  for (const HeldStore& held : held_) {
    if (held.Continues(archived_revision)) return held;
  }
  return std::nullopt;
}

size_t ArchiveFeed::held_count() const {
  const base::MutexLock lock(mutex_);
  return held_.size();
}

uint64_t ArchiveFeed::held_bytes() const {
  const base::MutexLock lock(mutex_);
  return HeldBytes();
}

// An upper bound: a segment that several stores pin counts for each.
uint64_t ArchiveFeed::HeldBytes() const {
  constexpr uint64_t kMaxOfOne = UINT64_MAX / kMaxHeld;  // a replaced store reports UINT64_MAX
  uint64_t bytes = 0;
  for (const HeldStore& held : held_) bytes += std::min(held.content->pinned_bytes(), kMaxOfOne);
  return bytes;
}

}  // namespace pintle::server::replica
