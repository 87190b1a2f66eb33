// Catalog: the files of an archive as they were when it was listed, and the way from a time or a
// revision to the files that restore it. Blocks. Errors say what can be restored instead.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/coverage.h"

namespace pintle::server::archive {

struct Series {
  std::string name;
  std::vector<FileName> bases;     // ordered by EndsBefore
  std::vector<FileName> segments;  // likewise
  std::vector<Interval> intervals;
  std::vector<std::string> strays;

  // Without a base, it cannot be restored.
  const FileName& newest() const {
    return intervals.empty() ? segments.back() : intervals.back().end;
  }
};

// With neither, the newest state.
struct When {
  std::optional<int64_t> revision{};
  std::optional<absl::Time> time{};
};

struct Moment {
  const Series* series = nullptr;
  FileName base{};
  int64_t revision = 0;
  absl::Time until = absl::InfiniteFuture();  // later changes of users and roles are left out
  std::string warning{};
};

// The most recently written series comes last.
absl::StatusOr<std::vector<Series>> ListArchive(Bucket& bucket);

class Catalog {
 public:
  // `choice`: a series or a timeline. It may be empty unless the location has several clusters.
  static absl::StatusOr<Catalog> Open(const ArchiveFiles& files, const std::string& choice);

  // The chosen series.
  const Series& series() const { return lineage_.back().series; }

  absl::StatusOr<Moment> Find(const When& when) const;
  // For each base, the last revision before the next; oldest first. Writes that a restore or a
  // recovery has left behind are not among them.
  std::vector<Moment> Generations() const;
  // DATA_LOSS if a missing file or a gap follows the end of this interval.
  absl::Status CheckNothingFollows(const Series& series, const FileName& end) const;

 private:
  struct Ancestor {
    Series series;
    int64_t last_revision = INT64_MAX;  // that its successor continues
  };

  explicit Catalog(const ArchiveFiles& files) : files_(&files) {}
  absl::StatusOr<Origin> ReadOrigin(const Series& series) const;
  void AddAncestors(const std::vector<Series>& all, const replica::Timeline& timeline);
  absl::StatusOr<Moment> FindRevision(int64_t revision) const;
  absl::StatusOr<Moment> FindTime(const Series& series, absl::Time time) const;

  const ArchiveFiles* files_;
  std::deque<Ancestor> lineage_;  // a move keeps the addresses
};

}  // namespace pintle::server::archive
