// From a time to the revisions that it may mean (docs/decisions/0028-archive.md).
//
// Each reading says that the store was at a revision at some moment of an interval, which is a
// single point unless a clock was wrong. The readings before the time bound the revision from
// below, and those after it from above:
//
//   revision    4     5     [──6──]     7       At T, the store was at 5, 6 or 7.
//   time      ──┴─────┴────────T────────┴──
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/series.h"
#include "server/replica/time_marks.h"

namespace pintle::server::archive {

// Between two files. After a longer one, the cluster was down or its clock has jumped.
inline constexpr absl::Duration kLongestPause = absl::Minutes(3);
// Clocks that are right differ by less.
inline constexpr absl::Duration kHarmlessStep = absl::Seconds(1);

// Here, the store was at `revision` at `time`; if it is late, at some earlier time.
using Reading = replica::TimeMark;

struct Placement {
  std::optional<int64_t> low{};   // the store had reached it; nullopt: no reading is that early
  std::optional<int64_t> high{};  // it had not gone beyond; nullopt: no reading is that late
  // These two, and the revisions between them at which a clock showed the time; with their dates.
  std::map<int64_t, absl::Time> candidates{};
  bool is_doubtful = false;  // a wrong clock has dated one of those revisions

  absl::Time low_time = absl::InfinitePast();  // of the readings that give the bounds
  absl::Time high_time = absl::InfiniteFuture();
  bool is_in_pause = false;     // those are far apart, and no elapsed time connects them
  bool may_be_too_new = false;  // all readings before the pause may be from a clock that was behind
  absl::Status unreadable{};    // a file that might have narrowed the bounds

  bool is_exact() const { return low && high == low; }
};

// Pure. `now` is by the reader's clock, and may be infinite.
Placement PlaceTime(std::vector<Reading> readings, absl::Time time, absl::Time now);

// By the names of the files, and the marks in those around the candidates. It usually reads one or
// two, and about 100 at most. `chain`: of the history that is wanted, which may have left `series`.
// Blocks; errors are the bucket's.
absl::StatusOr<Placement> SearchTime(const ArchiveFiles& files, const Series& series,
                                     const replica::EpochChain& chain, absl::Time time,
                                     absl::Time now);

}  // namespace pintle::server::archive
