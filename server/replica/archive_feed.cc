#include "server/replica/archive_feed.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace pintle::server::replica {
namespace {

// An upper bound: a segment that several stores pin counts for each.
uint64_t PinnedBy(const std::deque<HeldStore>& stores) {
  constexpr uint64_t kMaxOfOne = uint64_t{1} << 50;  // a replaced store reports UINT64_MAX
  uint64_t bytes = 0;
  for (const HeldStore& held : stores) bytes += std::min(held.content->pinned_bytes(), kMaxOfOne);
  return bytes;
}

// Moves those that end in [first, last] to `dropped`, which is freed outside the lock.
void DropHeld(std::deque<HeldStore>& stores, int64_t first, int64_t last,
              std::vector<HeldStore>& dropped) {
  const auto is_dropped = [&](const HeldStore& held) {
    return first <= held.revision && held.revision <= last;
  };
  std::ranges::copy_if(stores, std::back_inserter(dropped), is_dropped);
  std::erase_if(stores, is_dropped);
}

}  // namespace

bool ArchiveFeed::NeedsHold(int64_t revision) const {
  const base::MutexLock lock(mutex_);
  return revision > released_ && (in_memory_.empty() || revision > in_memory_.back().revision) &&
         (on_disk_.empty() || revision > on_disk_.back().revision);
}

void ArchiveFeed::Hold(HeldStore held) {
  const base::MutexLock lock(mutex_);
  in_memory_.push_back(std::move(held));
  if (in_memory_.size() <= kMaxHeld) return;
  // If the next store has all of its records, only a part of the journal is lost.
  const auto covered = std::ranges::adjacent_find(
      in_memory_,
      [](const HeldStore& a, const HeldStore& b) { return b.compacted <= a.compacted; });
  in_memory_.erase(covered == in_memory_.end() ? in_memory_.begin() : covered);
}

void ArchiveFeed::LimitHeld(uint64_t store_bytes) {
  const base::MutexLock lock(mutex_);
  while (PinnedBy(in_memory_) > std::max(kMinHeldBytesLimit, store_bytes)) in_memory_.pop_front();
}

std::optional<HeldStore> ArchiveFeed::InMemoryAfter(int64_t revision) const {
  const base::MutexLock lock(mutex_);
  for (const HeldStore& held : in_memory_) {
    if (held.revision > revision) return held;
  }
  return std::nullopt;
}

void ArchiveFeed::MoveToDisk(int64_t first_revision, HeldStore part) {
  std::vector<HeldStore> dropped;
  const base::MutexLock lock(mutex_);
  DropHeld(in_memory_, first_revision, part.revision, dropped);
  DropHeld(on_disk_, first_revision, part.revision, dropped);
  if (part.revision > released_) on_disk_.push_back(std::move(part));
}

int64_t ArchiveFeed::OldestOnDisk() const {
  const base::MutexLock lock(mutex_);
  return on_disk_.empty() ? INT64_MAX : on_disk_.front().revision;
}

void ArchiveFeed::Release(int64_t archived_revision) {
  {
    const base::MutexLock lock(mutex_);
    if (std::exchange(released_, archived_revision) != archived_revision) NoteProgress();
  }
  DropHeldThrough(archived_revision);
}

int64_t ArchiveFeed::released() const {
  const base::MutexLock lock(mutex_);
  return released_;
}

void ArchiveFeed::DropHeldThrough(int64_t revision) {
  std::vector<HeldStore> dropped;
  const base::MutexLock lock(mutex_);
  DropHeld(in_memory_, 0, revision, dropped);
  DropHeld(on_disk_, 0, revision, dropped);
}

// The one that ends first has the most of the journal.
std::optional<HeldStore> ArchiveFeed::HeldAfter(int64_t archived_revision) const {
  const base::MutexLock lock(mutex_);
  const HeldStore* found = nullptr;
  for (const std::deque<HeldStore>* stores : {&on_disk_, &in_memory_}) {
    for (const HeldStore& held : *stores) {
      if (held.Continues(archived_revision) &&
          (found == nullptr || held.revision < found->revision))
        found = &held;
    }
  }
  return found == nullptr ? std::nullopt : std::optional(*found);
}

size_t ArchiveFeed::held_count() const {
  const base::MutexLock lock(mutex_);
  return in_memory_.size() + on_disk_.size();
}

uint64_t ArchiveFeed::held_bytes() const {
  const base::MutexLock lock(mutex_);
  return PinnedBy(in_memory_) + PinnedBy(on_disk_);
}

}  // namespace pintle::server::replica
