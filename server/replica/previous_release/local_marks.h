// LocalMarks: when and by whom each revision was written, as this member saw it when it applied
// them. The archive needs them until feature level 6, which has the journal (time/journal.h).
//
// Each part has a bound, at which its oldest entries are lost. Threads: any.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/time_marks.h"

namespace pintle::server::replica {

class LocalMarks {
 public:
  static constexpr absl::Duration kTimeResolution = absl::Milliseconds(10);
  static constexpr size_t kMaxMarks = 500'000;
  static constexpr size_t kMaxAuthorships = 100'000;

  // The revisions in (previous, mark.revision] have been applied.
  void NoteTime(int64_t previous, TimeMark mark);
  void NoteAuthor(int64_t revision, std::string_view user);
  // Forgets the revisions up to this one.
  void Release(int64_t revision);

  // They cover all of [first, last], which has been applied by `now`.
  std::vector<TimeMark> Marks(int64_t first, int64_t last, absl::Time now) const;
  std::vector<Authorship> Authors(int64_t first, int64_t last) const;

 private:
  mutable base::Mutex mutex_;
  int64_t unmarked_ ABSL_GUARDED_BY(mutex_) = 0;  // up to here, times are forgotten
  std::deque<TimeMark> marks_ ABSL_GUARDED_BY(mutex_);
  std::deque<Authorship> authors_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
