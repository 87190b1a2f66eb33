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
};

// These are sorted.
absl::StatusOr<std::vector<std::string>> ListSeries(Bucket& bucket);
absl::StatusOr<std::vector<std::string>> ListHours(Bucket& bucket, const std::string& series);

absl::StatusOr<ListedFiles> ListSegments(Bucket& bucket, const std::string& series,
                                         const std::string& hour);
absl::StatusOr<ListedFiles> ListBases(Bucket& bucket, const std::string& series);
// The last segment of the last hour that has any.
absl::StatusOr<std::optional<FileName>> FindNewestSegment(Bucket& bucket,
                                                          const std::string& series);

}  // namespace pintle::server::archive
