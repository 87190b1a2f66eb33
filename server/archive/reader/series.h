// Series: the listed files of one history. Listing blocks; its errors are the bucket's.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/coverage.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {

struct Series {
  struct FileOrder {
    bool operator()(const FileName& a, const FileName& b) const { return EndsBefore(a, b); }
  };

  std::string name;
  std::vector<FileName> bases;     // ordered by EndsBefore
  std::vector<FileName> segments;  // likewise
  std::vector<Interval> intervals;
  std::set<std::string> strays;
  // Members may have begun several series for one history. These files lie in the others.
  std::map<FileName, std::string, FileOrder> homes;
  std::set<std::string> listed_hours;

  bool empty() const { return bases.empty() && segments.empty(); }
  // Without a base, it cannot be restored.
  const FileName& newest() const {
    return intervals.empty() ? segments.back() : intervals.back().end;
  }
  // Unlike newest(), it may follow a missing file.
  const FileName& last_file() const;

  // The name of the series in whose directory the file lies.
  const std::string& HomeOf(const FileName& file) const {
    const auto home = homes.find(file);
    return home == homes.end() ? name : home->second;
  }
  std::string Path(const FileName& file) const { return PathOf(HomeOf(file), file); }
  // The segments with records in (after, last], by their first revision. They may overlap.
  std::vector<FileName> SegmentsOf(int64_t after, int64_t last) const;

  // The first call lists every hour, because a wrong clock can put the newest files into any.
  // Later calls list only the end.
  absl::Status List(Bucket& bucket);
  void Merge(const Series& other);
  // Makes the file a stray.
  void Disown(FileName file);
};

inline absl::Status NoArchive() {
  return absl::NotFoundError("there is no archive at this location");
}
inline absl::Status StrayFile(const std::string& path) {
  return CorruptFile(path, "does not belong there");
}

// Each directory by itself. The most recently written comes last.
absl::StatusOr<std::vector<Series>> ListArchive(Bucket& bucket);

}  // namespace pintle::server::archive
