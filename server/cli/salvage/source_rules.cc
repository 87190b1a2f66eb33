#include "server/cli/salvage/source_rules.h"

#include <algorithm>

#include "base/status_macros.h"

namespace pintle::server::cli {

absl::StatusOr<SharedPast> DecideSharedPast(const replica::EpochChain& own,
                                            const replica::EpochChain& source,
                                            const absl::StatusOr<SharedPast>& by_timelines,
                                            bool accepts_loss) {
  const replica::Relation relation = Compare(own, source);
  if (relation.common_epoch != 0) return SharedPast{relation.common.revision, true};
  if (relation.kind == replica::Relation::Kind::kFork)
    return absl::FailedPreconditionError("it is of another cluster, or of another history");
  // Timelines cannot show that two histories are the same, but they can show that they differ.
  PINTLE_ASSIGN_OR_RETURN(SharedPast shared, by_timelines);
  if (!own.empty() && !source.empty()) {
    if (accepts_loss) return shared;
    return absl::FailedPreconditionError(
        "too many elections lie between it and the store to tell whether it is of the same "
        "history; to use it regardless, add --accept-data-loss");
  }
  // A copy without epochs has none of the writes since the other's epochs began.
  const replica::EpochChain& chain = own.empty() ? source : own;
  if (!chain.empty())
    shared.revision = std::min(shared.revision, chain.epochs.front().parent_end.revision);
  return shared;
}

absl::Status CheckSourceIsProven(const SharedPast& shared, bool has_common_record,
                                 bool accepts_loss) {
  if (shared.is_certain || has_common_record || accepts_loss) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "it has no record in common with the store, and may match by its IDs alone, which clusters "
      "with the same flags share; to use it regardless, add --accept-data-loss");
}

const SourceEnd* FindLaterWrites(const SourceEnds& ends, const replica::EpochChain& epochs,
                                 const replica::Timeline& timeline, int64_t revision,
                                 int64_t doubtful_entries) {
  const SourceEnd* furthest = nullptr;
  for (const SourceEnd& source : ends) {
    // A source that forks before the member's last write has no writes of its history.
    const replica::Relation relation = Compare(epochs, source.origin.epochs);
    const bool may_continue = relation.kind == replica::Relation::Kind::kUnknown
                                  ? epochs.empty() || !source.origin.epochs.empty()
                                  : relation.common.revision >= revision;
    if (may_continue && !timeline.is_pending() && source.origin.timeline.id == timeline.id &&
        source.revision > (furthest != nullptr ? furthest->revision : revision + doubtful_entries))
      furthest = &source;
  }
  return furthest;
}

}  // namespace pintle::server::cli
