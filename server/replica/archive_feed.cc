#include "server/replica/archive_feed.h"

#include <algorithm>
#include <utility>

#include "server/replica/author_field.h"

namespace pintle::server::replica {

void ArchiveFeed::NoteTime(int64_t previous, TimeMark mark) {
  // Rounded up, so that a state is never said to have existed before it did.
  mark.time = absl::UnixEpoch() + absl::Ceil(mark.time - absl::UnixEpoch(), kTimeResolution);
  const base::MutexLock lock(mutex_);
  const int64_t noted = marks_.empty() ? unmarked_ : marks_.back().revision;
  if (mark.revision <= noted) return;  // a repair applies entries again
  if (previous > noted) marks_.push_back({previous, mark.time, /*is_late=*/true});
  if (!marks_.empty() && marks_.back().time == mark.time && marks_.back().is_late == mark.is_late)
    marks_.pop_back();
  marks_.push_back(mark);
  for (; marks_.size() > kMaxMarks; marks_.pop_front()) unmarked_ = marks_.front().revision;
}

void ArchiveFeed::NoteAuthor(int64_t revision, std::string_view user) {
  user = user.substr(0, kMaxAuthorBytes);
  const base::MutexLock lock(mutex_);
  if (!authors_.empty()) {
    Authorship& newest = authors_.back();
    if (revision <= newest.last_revision) return;
    if (revision == newest.last_revision + 1 && user == newest.user) {
      newest.last_revision = revision;
      return;
    }
  }
  authors_.push_back({revision, revision, std::string(user)});
  if (authors_.size() > kMaxAuthorships) authors_.pop_front();
}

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
  const base::MutexLock lock(mutex_);
  released_ = archived_revision;
  for (; !marks_.empty() && marks_.front().revision <= released_; marks_.pop_front())
    unmarked_ = marks_.front().revision;
  while (!authors_.empty() && authors_.front().last_revision <= released_) authors_.pop_front();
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

std::vector<TimeMark> ArchiveFeed::Marks(int64_t first, int64_t last, absl::Time now) const {
  std::vector<TimeMark> found;
  int64_t covered = first - 1;
  const auto add = [&](TimeMark mark) {
    mark.revision = std::min(mark.revision, last);
    if (mark.revision <= covered) return;
    covered = mark.revision;
    found.push_back(mark);
  };
  const base::MutexLock lock(mutex_);
  add({unmarked_, marks_.empty() ? now : marks_.front().time, /*is_late=*/true});
  for (auto mark = std::ranges::lower_bound(marks_, first, {}, &TimeMark::revision);
       mark != marks_.end() && covered < last; ++mark)
    add(*mark);
  add({last, now, /*is_late=*/true});
  return found;
}

std::vector<Authorship> ArchiveFeed::Authors(int64_t first, int64_t last) const {
  const base::MutexLock lock(mutex_);
  return {
      std::ranges::lower_bound(authors_, first, {}, &Authorship::last_revision),
      std::ranges::upper_bound(authors_, std::max(first, last), {}, &Authorship::first_revision)};
}

}  // namespace pintle::server::replica
