// Listings of an archive's directories, with their names parsed. Names that begin with a dot are
// ignored. Errors: the bucket's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/names.h"

namespace pintle::server::archive {

struct ListedFiles {
  std::vector<FileName> files;        // ordered by EndsBefore
  std::vector<FileName> with_pieces;  // of bases, including unfinished ones
  std::vector<std::string> strays;    // paths of what does not belong there
  bool has_guard = false;             // see GuardPath
};

// Sorted.
absl::StatusOr<std::vector<std::string>> ListSeries(Bucket& bucket);
// The hours of format 1 in order, and then the counters of format 2. A writer appends to the
// highest counter, so the log ends in the last two. Other names come first; all their files are
// strays.
absl::StatusOr<std::vector<std::string>> ListLogDirectories(Bucket& bucket,
                                                            const std::string& series);

absl::StatusOr<ListedFiles> ListSegments(Bucket& bucket, const std::string& series,
                                         const std::string& directory);
absl::StatusOr<ListedFiles> ListBases(Bucket& bucket, const std::string& series);
// The last segment of the last directory that has any. It may be that of a clone.
absl::StatusOr<std::optional<FileName>> FindNewestSegment(Bucket& bucket,
                                                          const std::string& series);
// That segment, or else the last base. nullopt: the series is deleted, although a bucket with
// versions or a file system may still list its directories.
absl::StatusOr<std::optional<FileName>> FindNewestFile(Bucket& bucket, const std::string& series);

}  // namespace pintle::server::archive
