// Listings of an archive's directories, with their names parsed. Names that begin with a dot are
// ignored. Errors: the bucket's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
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

// Lists one hour, and returns its last segment by EndsBefore.
using ListHour = absl::FunctionRef<absl::StatusOr<std::optional<FileName>>(const std::string&)>;
// Lists, once each, the few of the sorted `hours` in which the log may end. After a wrong clock,
// that is not the last hour, but a newest base points to it. The end is missed if the clock went
// back and no base followed, so only a listing of all hours is a proof.
absl::Status VisitNewestHours(std::vector<std::string> hours, const std::vector<FileName>& bases,
                              absl::Time now, ListHour list_hour);

}  // namespace pintle::server::archive
