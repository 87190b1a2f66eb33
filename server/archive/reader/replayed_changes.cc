#include "server/archive/reader/replayed_changes.h"

#include <deque>
#include <string>
#include <vector>

#include "base/status_macros.h"

namespace pintle::server::archive {

absl::StatusOr<Extent> ReplayedChanges::ReadChanges(const ChangeQuery& query,
                                                    const VisitChange& visit) const {
  return replay_(query.through, [&](const Change& change) {
    const bool is_wanted = change.id.revision.main > query.after && query.keys(change.pair.key);
    return is_wanted ? visit(change) : absl::OkStatus();
  });
}

absl::StatusOr<Extent> ReplayedChanges::ReadBackward(const ChangeQuery& query, bool only_deletions,
                                                     const VisitEarlier& visit) const {
  std::deque<std::string> bytes;
  std::vector<Change> changes;
  const auto keep = [&](const Change& change) {
    if (only_deletions && !change.id.tombstone) return absl::OkStatus();
    Change& kept = changes.emplace_back(change);
    kept.encoded = bytes.emplace_back(change.encoded);
    kept.author = bytes.emplace_back(change.author);
    return kv::ParseKeyValue(kept.encoded, kept.pair) ? absl::OkStatus()
                                                      : absl::DataLossError("a record is corrupt");
  };
  PINTLE_ASSIGN_OR_RETURN(Extent extent, ReadChanges(query, keep));
  for (bool goes_on = true; goes_on && !changes.empty(); changes.pop_back()) {
    PINTLE_ASSIGN_OR_RETURN(goes_on, visit(changes.back()));
  }
  return extent;
}

absl::StatusOr<Values> ReplayedChanges::ValuesAt(int64_t revision, const KeyFilter& keys) const {
  Values values;
  const auto apply = [&](const Change& change) {
    values.erase(std::string(change.pair.key));
    if (!change.id.tombstone) values.emplace(change.pair.key, CopyOf(change.pair));
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(ReadChanges({.keys = keys, .through = revision}, apply).status());
  return values;
}

}  // namespace pintle::server::archive
