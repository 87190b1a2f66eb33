#include "server/cli/undo/deletion.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

// Deletions under a prefix that are closer than this count as one, as from `xargs etcdctl del`.
constexpr absl::Duration kMaxPauseInDeletion = absl::Seconds(2);

struct TargetChange {
  enum class Kind : uint8_t { kLive, kDeleting, kDeleted };
  Kind kind = Kind::kLive;
  absl::Time time;
  uint64_t key_hash = 0;
};
using TargetChanges = std::map<kv::Revision, TargetChange>;

// The first revision of the last deletion. nullopt: there is none, or it may have begun earlier.
std::optional<int64_t> StartOfLastDeletion(const TargetChanges& changes, bool is_prefix,
                                           bool is_complete) {
  using Kind = TargetChange::Kind;
  auto start = std::find_if(changes.rbegin(), changes.rend(),
                            [](const auto& each) { return each.second.kind != Kind::kLive; });
  if (start == changes.rend()) return std::nullopt;
  std::set<uint64_t> deleted = {start->second.key_hash};
  for (auto earlier = std::next(start); earlier != changes.rend(); ++earlier) {
    const TargetChange& change = earlier->second;
    // Other keys may be written meanwhile. One that is then deleted must keep its last value.
    const bool ends = is_prefix
                          ? start->second.time > change.time + kMaxPauseInDeletion ||
                                (change.kind == Kind::kLive && deleted.contains(change.key_hash))
                          : change.kind != Kind::kDeleting;
    if (ends) return start->first.main;
    if (change.kind == Kind::kLive) continue;
    start = earlier;
    deleted.insert(change.key_hash);
  }
  return is_complete ? std::optional(start->first.main) : std::nullopt;
}

// All changes in a base have the base's time, and a compaction has removed some. Only the segments
// before it can tell where a burst of deletions began.
bool BurstNeedsEarlierGeneration(const std::vector<archive::Moment>& generations,
                                 absl::Time start) {
  if (generations.size() < 2) return false;
  const archive::Moment& last = generations.back();
  const archive::Moment& earlier = generations[generations.size() - 2];
  return earlier.series == last.series && earlier.revision == last.base.last &&
         start <= last.base.time + kMaxPauseInDeletion;
}

absl::Status AddTargetChanges(const Past& past, const archive::Moment& generation,
                              const Target& target, const ObjectDecoder& decoder,
                              std::set<std::string>& keys, TargetChanges& changes) {
  const auto visit = [&](const archive::Change& change) -> absl::Status {
    if (!target.Matches(change.pair.key)) return absl::OkStatus();
    TargetChange noted{.time = change.time, .key_hash = base::Hash64(change.pair.key, 0)};
    if (change.id.tombstone) {
      noted.kind = TargetChange::Kind::kDeleted;
    } else if (target.is_objects()) {
      const std::string& key = *keys.emplace(change.pair.key).first;
      PINTLE_ASSIGN_OR_RETURN(const auto decoded,
                              decoder.Decode(key, std::string(change.pair.value)));
      if (!At(decoded.object, "metadata.deletionTimestamp").is_null())
        noted.kind = TargetChange::Kind::kDeleting;
    }
    changes[change.id.revision] = noted;  // an earlier generation knows its time better
    return absl::OkStatus();
  };
  return past.Replay(generation, /*skips_base=*/false, visit).status();
}

absl::StatusOr<UndoMoment> FindBeforeDeletion(const Past& past, const Target& target,
                                              const ObjectDecoder& decoder) {
  TargetChanges changes;
  std::set<std::string> keys;
  archive::Moment later;
  for (std::vector<archive::Moment> rest = past.Generations(); !rest.empty(); rest.pop_back()) {
    if (later.series == rest.back().series && later.base.last > rest.back().revision) {
      return Obstacle(
          absl::StrCat("the deletion may lie in the archive's gap after revision ",
                       rest.back().revision),
          absl::StrCat("For the last state before the gap, add --at ", rest.back().revision, "."));
    }
    later = rest.back();
    PINTLE_RETURN_IF_ERROR(AddTargetChanges(past, rest.back(), target, decoder, keys, changes));
    if (keys.size() > 1)
      return Obstacle("several objects match: " + absl::StrJoin(keys, ", "),
                      "Use PLURAL.GROUP/NAME.");
    // The deletion to undo then came after the backup.
    if (past.is_backup() && !changes.empty() &&
        (!target.is_single() || changes.rbegin()->second.kind == TargetChange::Kind::kLive))
      return UndoMoment{rest.back()};
    if (const auto start = StartOfLastDeletion(changes, !target.is_single(), rest.size() == 1)) {
      const absl::Time time = changes.lower_bound({*start, 0})->second.time;
      if (!target.is_single() && BurstNeedsEarlierGeneration(rest, time)) continue;
      PINTLE_ASSIGN_OR_RETURN(archive::Moment moment, past.Find({.revision = *start - 1}));
      return UndoMoment{std::move(moment), /*is_before_deletion=*/true};
    }
  }
  if (changes.empty()) return absl::NotFoundError("found no version of " + target.text());
  return Obstacle("found no deletion of " + target.text(),
                  "Choose a time or a revision with --at; `pintle history` shows them.");
}

}  // namespace

std::string UndoMoment::Describe(const Target& target, absl::Time time) const {
  return absl::StrCat("Restoring ", target.text(), " as of ", DescribeState(moment.revision, time),
                      is_before_deletion ? ", the last moment before its deletion began." : ".");
}

absl::StatusOr<UndoMoment> FindUndoMoment(Past& past, const UndoRequest& request,
                                          const ObjectDecoder& decoder, const LiveRevision& live) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t before, live());
  UndoMoment found;
  bool is_chosen = false;
  if (request.names_cluster && request.when && (request.when->time || request.when->revision)) {
    auto moment = past.Find(*request.when);
    is_chosen = moment.ok();
    if (is_chosen) found.moment = *std::move(moment);
  }
  PINTLE_ASSIGN_OR_RETURN(const bool is_current, is_chosen ? true : past.AwaitRevision(before));
  PINTLE_ASSIGN_OR_RETURN(const int64_t after, live());
  // A restored copy of a cluster has the same UIDs, but other revisions.
  std::string doubt;
  if (!is_current)
    doubt = absl::StrCat("the archive does not reach the cluster's revision ", before);
  if (past.Generations().back().revision > after)
    doubt =
        absl::StrCat("the past is ahead of the cluster's revision ", after, ", so it is another's");
  if (!is_current && !request.when)
    return Obstacle(doubt + ", so it may lack the deletion",
                    "Choose the state with --at, which also takes `latest`.");
  if (!request.when) {
    PINTLE_ASSIGN_OR_RETURN(found, FindBeforeDeletion(past, request.target, decoder));
  } else if (!is_chosen) {
    PINTLE_ASSIGN_OR_RETURN(found.moment, past.Find(*request.when));
  }
  found.doubt = std::move(doubt);
  return found;
}

absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, Plan& plan) {
  if (doubt.empty()) return absl::OkStatus();
  if (!request.names_cluster)
    return Obstacle(doubt,
                    absl::StrCat("To restore into this cluster anyway, name it with ", flag, "."));
  plan.warnings.push_back(doubt);
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
