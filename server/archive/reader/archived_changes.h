// ArchivedChanges: the ChangeSource of an archive. It leads SeriesWalks through the generations of
// a catalog, and reads a base only for an old value or to cross a gap.
//
// It reads files repeatedly, so the bucket should cache them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/reader/change_source.h"
#include "server/archive/reader/series_walk.h"

namespace pintle::server::archive {

class ArchivedChanges final : public ChangeSource {
 public:
  // With no parallel reads, it starts no thread.
  ArchivedChanges(const ArchiveFiles& files, const Catalog& catalog, size_t parallel_reads = 16)
      : files_(files), catalog_(catalog), parallel_reads_(parallel_reads) {}

  absl::StatusOr<Extent> ReadChanges(const ChangeQuery& query,
                                     const VisitChange& visit) const override;
  absl::StatusOr<Extent> ReadBackward(const ChangeQuery& query, bool only_deletions,
                                      const VisitEarlier& visit) const override;
  absl::Status CheckWorthSearching(const KeyFilter& keys, int64_t through) const override;
  absl::StatusOr<Values> ValuesAt(int64_t revision, const KeyFilter& keys) const override;
  // The moment may lie among dropped writes.
  absl::StatusOr<Values> ValuesIn(const Moment& moment, const KeyFilter& keys) const;

 private:
  struct Search;

  absl::Status AddValuesOf(int64_t revision, const KeySet& keys, Values& values) const override;
  absl::StatusOr<std::optional<FileName>> NewestCostlySegment(
      const std::vector<Moment>& generations) const;
  absl::Status SearchAt(int64_t revision, Search& search) const;
  absl::Status SearchIn(const Series& series, int64_t revision, Search& search) const;
  absl::Status CrossToBase(const Moment* previous, const Moment& next, const ChangeQuery& query,
                           const VisitChange& visit, Extent& extent) const;
  bool CanRestore(const Series& series, const FileName& base, int64_t revision) const;
  absl::StatusOr<absl::Time> TimeOf(const Moment& generation, int64_t revision) const;
  std::vector<Moment> Generations() const;
  absl::Status ReadLogBackward(SeriesWalk& walk, Revisions range, Extent& extent) const;
  SeriesWalk::Dependencies Of(const Series& series) const;

  const ArchiveFiles& files_;
  const Catalog& catalog_;
  const size_t parallel_reads_;
  mutable std::map<const Series*, IndexReader> indexes_;
};

}  // namespace pintle::server::archive
