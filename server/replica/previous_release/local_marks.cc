#include "server/replica/previous_release/local_marks.h"

#include <algorithm>

#include "server/replica/author.h"

namespace pintle::server::replica {

void LocalMarks::NoteTime(int64_t previous, TimeMark mark) {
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

void LocalMarks::NoteAuthor(int64_t revision, std::string_view user) {
  if (user.empty()) return;
  user = user.substr(0, kMaxNameBytes);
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

void LocalMarks::Release(int64_t revision) {
  const base::MutexLock lock(mutex_);
  for (; !marks_.empty() && marks_.front().revision <= revision; marks_.pop_front())
    unmarked_ = marks_.front().revision;
  while (!authors_.empty() && authors_.front().last_revision <= revision) authors_.pop_front();
}

std::vector<TimeMark> LocalMarks::Marks(int64_t first, int64_t last, absl::Time now) const {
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

std::vector<Authorship> LocalMarks::Authors(int64_t first, int64_t last) const {
  const base::MutexLock lock(mutex_);
  return {
      std::ranges::lower_bound(authors_, first, {}, &Authorship::last_revision),
      std::ranges::upper_bound(authors_, std::max(first, last), {}, &Authorship::first_revision)};
}

}  // namespace pintle::server::replica
