#include "server/undo/plan/last_deletion.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/advice.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/plan/key_parts.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {
namespace {

class LastDeletionSearch {
 public:
  LastDeletionSearch(const Past& past, const UndoRequest& request, const ObjectDecoder* decoder,
                     int64_t newest)
      : past_(past),
        request_(request),
        target_(request.target()),
        decoder_(decoder),
        newest_(newest) {}

  absl::StatusOr<int64_t> OfObjectOrKey() const {
    PINTLE_ASSIGN_OR_RETURN(const archive::Values existing,
                            past_.changes().ValuesAt(newest_, Filter()));
    archive::KeySet keys;
    for (const auto& [key, pair] : existing) keys.insert(key);
    PINTLE_RETURN_IF_ERROR(CheckOneMatches(keys));
    const bool exists = !existing.empty();
    if (exists && IsTerminating(existing.begin()->second))
      return BeforeTermination(keys, existing.begin()->second.mod_revision - 1);
    if (exists && past_.is_backup()) return newest_;

    if (!exists) PINTLE_RETURN_IF_ERROR(CheckWorthSearching());
    PINTLE_ASSIGN_OR_RETURN(const std::optional<Removal> removal, NewestRemoval());
    if (!removal) return exists ? NeverDeleted() : NeverExisted();
    keys.insert(removal->key);
    PINTLE_RETURN_IF_ERROR(CheckOneMatches(keys));
    return decoder_ == nullptr ? removal->revision - 1
                               : BeforeTermination(keys, removal->revision - 1);
  }

  absl::StatusOr<int64_t> OfPrefix() const {
    if (past_.is_backup()) {
      PINTLE_ASSIGN_OR_RETURN(const bool exists, PrefixHasKeys());
      if (exists) return newest_;
    }
    PINTLE_RETURN_IF_ERROR(CheckWorthSearching());
    PINTLE_ASSIGN_OR_RETURN(const std::optional<Removal> removal, NewestRemoval());
    if (removal) return BeforeBurst(*removal);
    PINTLE_ASSIGN_OR_RETURN(const bool exists, PrefixHasKeys());
    return exists ? NeverDeleted() : NeverExisted();
  }

 private:
  struct Removal {
    std::string key;
    int64_t revision = 0;
    absl::Time time;
  };

  archive::KeyFilter Filter() const {
    return [this](std::string_view key) { return target_.Matches(key); };
  }

  bool IsTerminating(const kv::KeyValue& pair) const {
    return LifeVersion::Of(pair, decoder_)->is_being_deleted;
  }

  // Registrations and locks under a prefix expire all the time, so an expiry is not the deletion
  // that the operator means. It is if they have named that very key.
  bool IsMeantRemoval(const archive::Change& change) const {
    return change.id.tombstone &&
           (target_.is_single() ||
            replica::DecodeAuthor(change.author).source != ChangeAuthor::Source::kLeaseExpiry);
  }

  // It asks for one part at a time, because the values of all keys may not fit in memory.
  absl::StatusOr<bool> PrefixHasKeys() const {
    KeyParts parts(target_, kKeysPerPart);
    PINTLE_RETURN_IF_ERROR(past_.changes().ValuesAt(newest_, parts.AsFilter()).status());
    for (const Target& part : parts.Parts()) {
      const auto is_in_part = [&part](std::string_view key) { return part.Matches(key); };
      PINTLE_ASSIGN_OR_RETURN(const archive::Values values,
                              past_.changes().ValuesAt(newest_, is_in_part));
      if (!values.empty()) return true;
    }
    return false;
  }

  // It fails if the search has passed a gap, since a newer removal may be in that.
  absl::StatusOr<std::optional<Removal>> NewestRemoval() const {
    std::optional<Removal> found;
    const auto take = [&](const archive::Change& change) {
      if (IsMeantRemoval(change))
        found = Removal{std::string(change.pair.key), change.id.revision.main, change.time};
      return !found;
    };
    PINTLE_ASSIGN_OR_RETURN(
        const archive::Extent extent,
        past_.changes().ReadBackward({Filter()}, /*only_deletions=*/true, take));
    if (extent.gaps.empty()) return found;
    const int64_t after = std::ranges::max(extent.gaps, {}, &archive::Extent::Gap::after).after;
    return base::Obstacle(
        StrCat("the deletion may lie in the archive's gap after revision ", after),
        StrCat(
            "For the last state before the gap, run: ", request_.Again({}, StrCat("--at ", after)),
            "\nFor earlier deletions, run: ", request_.HistoryCommand()));
  }

  // An object with finalizers is marked as deleted long before it is removed, and may be written
  // several times in between. This steps back from `revision` over all those versions.
  absl::StatusOr<int64_t> BeforeTermination(const archive::KeySet& key, int64_t revision) const {
    while (true) {
      PINTLE_ASSIGN_OR_RETURN(const archive::Values values,
                              past_.changes().ValuesOf(revision, key));
      if (values.empty() || !IsTerminating(values.begin()->second)) return revision;
      revision = std::min(revision, values.begin()->second.mod_revision) - 1;
    }
  }

  // A script deletes a prefix key by key. Going back from its newest removal, the burst ends at a
  // pause, or at a write of a key that it has deleted, because that key is to get its last value
  // back. Writes of other keys do not end it.
  absl::StatusOr<int64_t> BeforeBurst(const Removal& newest) const {
    int64_t first_revision = newest.revision;
    absl::Time first_time = newest.time;
    absl::flat_hash_set<uint64_t> removed;  // hashes, since there may be millions of keys
    bool has_ended = false;
    const auto extend = [&](const archive::Change& change) {
      const uint64_t key = base::Hash64(change.pair.key, 0);
      has_ended = first_time > change.time + kMaxPauseInCommand ||
                  (!change.id.tombstone && removed.contains(key));
      if (!has_ended && IsMeantRemoval(change)) {
        removed.insert(key);
        first_revision = change.id.revision.main;
        first_time = change.time;
      }
      return !has_ended;
    };
    // The write before the burst may be days old, so this reads a minute at a time, until a minute
    // adds no removal.
    for (int64_t through = 0; !has_ended && through != first_revision;) {
      through = first_revision;
      const int64_t after = past_.RevisionAt({.time = first_time - absl::Minutes(1)}).value_or(0);
      const archive::ChangeQuery minute{Filter(), after < through ? after : 0, through};
      PINTLE_RETURN_IF_ERROR(
          past_.changes().ReadBackward(minute, /*only_deletions=*/false, extend).status());
    }
    return first_revision - 1;
  }

  // Without this, a mistyped name would read every file that has no index.
  absl::Status CheckWorthSearching() const {
    absl::Status worth = past_.changes().CheckWorthSearching(Filter(), newest_);
    if (!absl::IsNotFound(worth)) return worth;
    const absl::Status error = NeverExisted();
    const std::string advice = base::AdviceOf(error);
    return base::WithAdvice(error,
                            StrCat(advice, advice.empty() ? "" : "\n", std::string(worth.message()),
                                   " To read every file, run: ", request_.Again({}, "--since 1")));
  }

  absl::Status NeverDeleted() const {
    const std::string advice =
        target_.is_namespace() ? "For what was deleted inside it in the last hour, run: " +
                                     request_.Again({"object", "--namespace"},
                                                    StrCat("-n ", target_.name(), " --since 1h"))
                               : "Choose a time or a revision with --at. To see them, run: " +
                                     request_.HistoryCommand();
    return base::Obstacle("found no deletion of " + target_.text(), advice);
  }

  absl::Status NeverExisted() const {
    const absl::Status error = absl::NotFoundError("found no version of " + target_.text());
    for (const DroppedWrites& dropped : past_.Dropped()) {
      const absl::StatusOr<archive::Moment> end = past_.Find({.revision = dropped.through});
      if (!end.ok() || past_.ValuesAt(*end, Filter()).value_or(archive::Values()).empty()) continue;
      return base::WithAdvice(error, "A restore or a recovery has dropped it. Run: " +
                                         request_.Again({}, StrCat("--at ", dropped.through)));
    }
    return base::WithAdvice(
        error, decoder_ == nullptr ? "" : OtherPrefixesAdvice(past_, request_.selection.keys));
  }

  const Past& past_;
  const UndoRequest& request_;
  const Target& target_;
  const ObjectDecoder* const decoder_;
  const int64_t newest_;
};

}  // namespace

absl::StatusOr<int64_t> RevisionBeforeLastDeletion(const Past& past, const UndoRequest& request,
                                                   const ObjectDecoder* decoder, int64_t newest) {
  const LastDeletionSearch search(past, request, decoder, newest);
  return request.target().is_single() ? search.OfObjectOrKey() : search.OfPrefix();
}

}  // namespace pintle::server::undo
