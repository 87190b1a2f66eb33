// ReplayedChanges: the ChangeSource of something that can only be read from its beginning, such as
// a backup. Each call reads all of it. ReadBackward does so for every 100,000 records that it
// visits.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "server/archive/reader/change_source.h"

namespace pintle::server::archive {

class ReplayedChanges final : public ChangeSource {
 public:
  // Visits every record up to a revision, in order.
  using ReplayThrough = std::function<absl::StatusOr<Extent>(int64_t, const VisitChange&)>;

  explicit ReplayedChanges(ReplayThrough replay) : replay_(std::move(replay)) {}

  absl::StatusOr<Extent> ReadChanges(const ChangeQuery& query,
                                     const VisitChange& visit) const override;
  absl::StatusOr<Extent> ReadBackward(const ChangeQuery& query, bool only_deletions,
                                      const VisitEarlier& visit) const override;
  absl::StatusOr<Values> ValuesAt(int64_t revision, const KeyFilter& keys) const override;

 private:
  const ReplayThrough replay_;
};

}  // namespace pintle::server::archive
