// ClusterSeries: the series of one cluster, among all at a location. Finding them blocks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/series.h"

namespace pintle::server::archive {

inline constexpr char kSeeList[] = "`pintle archive list` shows what can be restored.";

// Each series has a base.
struct ClusterSeries {
  struct Part {
    Series series;
    int64_t last_revision = INT64_MAX;  // that its successor continues
    int64_t parallel_from = INT64_MAX;  // from here, it may have gone on beside its successor
  };

  std::vector<Part> lineage;     // oldest first; the last is the chosen one
  std::vector<Series> replaced;  // earlier restores, which the lineage does not continue
  Series listed;                 // the whole directory of the chosen one
  // Not OK: the chosen series has no base, so the lineage has only its ancestors, until this time.
  absl::Status rest;
  absl::Time until = absl::InfiniteFuture();
};

// `choice`: as for Catalog::Open. NOT_FOUND: the location has no archive.
absl::StatusOr<ClusterSeries> FindClusterSeries(const ArchiveFiles& files,
                                                const std::string& choice);

// With --series, because another timeline may have the same revision.
std::string FlagsFor(const Series& series, int64_t revision);
// "revision 12 (2026-05-01T10:00:00.000Z)"
std::string PointText(const FileName& file);

}  // namespace pintle::server::archive
