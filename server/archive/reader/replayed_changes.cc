#include "server/archive/reader/replayed_changes.h"

#include <deque>
#include <string>

#include "base/status_macros.h"
#include "server/replica/author.h"

namespace pintle::server::archive {

absl::StatusOr<Extent> ReplayedChanges::ReadChanges(const ChangeQuery& query,
                                                    const VisitChange& visit) const {
  return replay_(query.through, [&](const Change& change) {
    if (change.id.revision.main <= query.after) return absl::OkStatus();
    const bool is_wanted = query.keys(change.pair.key) ||
                           (!query.command.empty() &&
                            CommandIdOf(replica::DecodeAuthor(change.author)) == query.command);
    return is_wanted ? visit(change) : absl::OkStatus();
  });
}

absl::StatusOr<Extent> ReplayedChanges::ReadBackward(const ChangeQuery& query, bool only_deletions,
                                                     const VisitEarlier& visit) const {
  constexpr size_t kMaxKept = 100'000;
  struct Kept {
    Change change;
    std::string encoded;
    std::string author;
  };
  // Each round visits the last records before `end`, which counts the matching records.
  for (size_t end = SIZE_MAX;;) {
    std::deque<Kept> kept;
    size_t count = 0;
    const auto keep = [&](const Change& change) {
      if ((only_deletions && !change.id.tombstone) || count == end) return absl::OkStatus();
      ++count;
      if (kept.size() == kMaxKept) kept.pop_front();
      kept.push_back({change, std::string(change.encoded), std::string(change.author)});
      return absl::OkStatus();
    };
    PINTLE_ASSIGN_OR_RETURN(Extent extent, ReadChanges(query, keep));
    end = count - kept.size();
    for (; !kept.empty(); kept.pop_back()) {
      Change& change = kept.back().change;
      change.encoded = kept.back().encoded;
      change.author = kept.back().author;
      if (!kv::ParseKeyValue(change.encoded, change.pair))
        return absl::DataLossError("a record is corrupt");
      PINTLE_ASSIGN_OR_RETURN(const bool goes_on, visit(change));
      if (!goes_on) return extent;
    }
    if (end == 0) return extent;
  }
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
