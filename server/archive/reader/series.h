// Series: the listed files of one directory, or those of one history in it (leaves.h). Listing
// blocks; its errors are the bucket's.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/contents.h"
#include "server/archive/format/coverage.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {

struct Series {
  // As --series takes it: the directory's name, and `.<epoch ID>` unless this is its trunk.
  std::string name;
  std::vector<FileName> bases{};     // ordered by EndsBefore
  std::vector<FileName> segments{};  // likewise
  std::vector<Interval> intervals{};
  // The last revisions of the intervals that retention may have kept only for a clone. The gaps
  // after them are no faults.
  std::set<int64_t> kept_for_clones{};
  std::set<std::string> strays{};
  std::set<std::string> listed_directories{};
  // Of its last readable file, with a chain that reaches from its first file to its end. The chain
  // may be longer than that of a store. Not OK: no file has been read.
  absl::StatusOr<SourceCluster> origin{};

  std::string directory() const { return name.substr(0, name.find('.')); }
  uint64_t timeline() const { return TimelineOfSeries(directory()).value_or(0); }
  // Empty in format 1, and without an origin.
  const replica::EpochChain& epochs() const;

  bool empty() const { return bases.empty() && segments.empty(); }
  // Without a base, it cannot be restored.
  const FileName& newest() const {
    return intervals.empty() ? segments.back() : intervals.back().end;
  }
  // Unlike newest(), it may follow a missing file.
  const FileName& last_file() const;
  std::vector<FileName> AllFiles() const;  // ordered by EndsBefore

  std::string Path(const FileName& file) const { return PathOf(directory(), file); }
  std::vector<std::string> Paths(const std::vector<FileName>& files) const;
  // The segments with records in (after, last], by their first revision. They may overlap.
  std::vector<FileName> SegmentsOf(int64_t after, int64_t last) const;

  // The first call lists the whole log. Later calls list only its end.
  absl::Status List(Bucket& bucket);
  void RemoveIf(absl::FunctionRef<bool(const FileName&)> is_removed);
};

inline absl::Status NoArchive() {
  return absl::NotFoundError("there is no archive at this location");
}
inline absl::Status StrayFile(const std::string& path) {
  return CorruptFile(path, "does not belong there");
}

}  // namespace pintle::server::archive
