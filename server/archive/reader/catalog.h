// Catalog: the files of one cluster as they were when they were listed, and the way from a time or
// a revision to a state. Blocks. Errors say what can be restored instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/cluster_series.h"
#include "server/archive/reader/series.h"
#include "server/archive/reader/time_search.h"

namespace pintle::server::archive {

// With neither a revision nor a time, the newest state.
struct When {
  std::optional<int64_t> revision{};
  std::optional<absl::Time> time{};
  absl::Time now = absl::InfiniteFuture();  // files from after it were dated by a wrong clock
  bool accepts_loss = false;  // a time may then give a state that lacks earlier writes
};

struct Moment {
  const Series* series = nullptr;
  FileName base{};
  int64_t revision = 0;
  // Changes of users, roles and leases take no revision. Those between `revision` and the next are
  // left out if they are later than this.
  absl::Time until = absl::InfiniteFuture();
  bool is_time_doubtful = false;  // a wrong clock may have dated such changes
  std::string warning{};
  bool keeps_base = false;  // otherwise, Replay takes another base if it has to
};

// The revisions (after, last] of a series.
struct Stretch {
  const Series* series = nullptr;
  int64_t after = 0;
  int64_t last = 0;
};

class Catalog {
 public:
  // `choice`: a series or a timeline. It may be empty unless the location has several clusters.
  static absl::StatusOr<Catalog> Open(const ArchiveFiles& files, const std::string& choice);
  // Lists the end of the chosen series again, usually in three requests. Moments stay valid.
  absl::Status Refresh();

  // Not OK: the chosen series has no base, and only the states before it can be found.
  const absl::Status& rest() const { return cluster_.rest; }
  // The chosen series, or else its predecessor.
  const Series& series() const { return cluster_.lineage.back().series; }
  const std::vector<ClusterSeries::Part>& lineage() const { return cluster_.lineage; }

  // FAILED_PRECONDITION: a wrong clock has made the time ambiguous, or writes that may be older
  // than it have no exact time. A revision means the state just after its write, but a series'
  // last revision means its newest state, so that several members can restore that.
  absl::StatusOr<Moment> Find(const When& when) const;
  // The state after which the changes since `when` begin; a revision counts as that state. It is
  // the earliest candidate for an ambiguous time, with a warning, and the first base or the last
  // file for what lies outside the archive. It may lie in a gap, or among the Dropped writes.
  absl::StatusOr<Moment> FindSince(const When& when) const;
  // The changes after revision `earliest` may be older than `when`, if they lie in a gap or have no
  // times. Returns the last of those, or else `earliest`.
  absl::StatusOr<int64_t> LatestRevisionAt(const When& when, int64_t earliest) const;

  // For each base, the last revision before the next; oldest first. They keep their bases.
  std::vector<Moment> Generations() const;
  // The writes that a restore or a recovery has left behind. They are in no generation.
  std::vector<Stretch> Dropped() const;
  // DATA_LOSS if a missing file or a gap follows the end of this interval.
  absl::Status CheckNothingFollows(const Series& series, const FileName& end) const;

 private:
  Catalog(const ArchiveFiles& files, ClusterSeries cluster)
      : files_(&files), cluster_(std::move(cluster)) {}

  absl::StatusOr<std::optional<Moment>> FindIn(const Series& series, int64_t revision,
                                               absl::Time until) const;
  // The series that may have the state of a time, oldest first.
  absl::StatusOr<std::vector<std::pair<const Series*, Placement>>> Place(absl::Time time,
                                                                         absl::Time now) const;
  absl::StatusOr<Moment> FindRevision(int64_t revision) const;
  absl::StatusOr<Moment> FindTime(absl::Time time, absl::Time now, bool accepts_loss) const;
  absl::Status NotReached(const Series& series, int64_t revision) const;
  absl::Status BeginsLater() const;

  const ArchiveFiles* files_;
  ClusterSeries cluster_;
};

// LatestRevisionAt for a state that precedes a copy of the store, such as a base or a backup, whose
// last revision is `last`. The writes in a copy have no times, so any of them may precede a time.
inline int64_t LatestRevisionInCopy(const When& when, int64_t earliest, int64_t last) {
  return when.time ? last : earliest;
}

// Advises `revision`, unless the fault of the file after it has advice of its own.
absl::Status WithLastState(const absl::Status& fault, const Series& series, int64_t revision);

}  // namespace pintle::server::archive
