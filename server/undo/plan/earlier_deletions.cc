#include "server/undo/plan/earlier_deletions.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/history/object_facts.h"
#include "server/undo/plan/key_parts.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

bool HasTimeToSearchFrom(const Past& past, const Selector& selector) {
  return selector.time != absl::InfiniteFuture() && !past.is_backup();
}

absl::StatusOr<int64_t> RevisionShortlyBefore(const Past& past, const Selector& selector) {
  return past.RevisionAt({.time = selector.time - absl::Minutes(1)});
}

class EarlierDeletions {
 public:
  EarlierDeletions(const Past& past, const Selector& selector, const ObjectDecoder* decoder,
                   int64_t after)
      : past_(past),
        decoder_(decoder),
        window_{selector.selection, after},
        through_(selector.after) {}

  absl::Status Search(const archive::KeyFilter& wanted) {
    PINTLE_ASSIGN_OR_RETURN(archive::KeySet keys,
                            KeysDeletedIn(past_, {wanted, window_.after, through_}));
    Lives lives(past_.changes(), decoder_, window_, through_);
    PINTLE_RETURN_IF_ERROR(lives.Follow(std::move(keys)));
    for (const auto& [key, of_key] : lives.by_key()) {
      const Life& life = of_key.back();
      const bool can_return =
          !life.last->lease && life.last->problem.ok() && !life.last->is_skipped;
      if (!life.deletion || !can_return) continue;
      ++count_;
      if (life.deletion->revision >= first_revision_) continue;
      first_revision_ = life.deletion->revision;
      first_label_ = decoder_ == nullptr ? activity::Printable(key) : LabelOf(life.last->outline());
    }
    return absl::OkStatus();
  }

  std::string Warning(const UndoRequest& request) const {
    if (count_ == 0) return "";
    return StrCat(first_label_, count_ > 1 ? StrCat(" and ", count_ - 1, " more") : "",
                  " had been deleted before. To include that, run: ",
                  request.Again({"--at", "--by"}, StrCat("--at ", first_revision_ - 1)));
  }

 private:
  const Past& past_;
  const ObjectDecoder* const decoder_;
  const Selector window_;
  const int64_t through_;
  int64_t count_ = 0;
  int64_t first_revision_ = INT64_MAX;
  std::string first_label_;
};

}  // namespace

absl::StatusOr<archive::KeySet> KeysDeletedIn(const Past& past, const archive::ChangeQuery& query) {
  archive::KeySet keys;
  const auto note = [&](const archive::Change& change) {
    if (change.is_time_known &&
        replica::DecodeAuthor(change.author).source < ChangeAuthor::Source::kLeaseRevocation)
      keys.emplace(change.pair.key);
    return true;
  };
  PINTLE_RETURN_IF_ERROR(
      past.changes().ReadBackward(query, /*only_deletions=*/true, note).status());
  return keys;
}

absl::StatusOr<std::string> FindEarlierDeletionsInNamespace(
    const Past& past, const UndoRequest& request, const Selector& selector,
    const ObjectDecoder& decoder, const LifeVersion& name_space, const archive::KeySet& members) {
  if (!HasTimeToSearchFrom(past, selector)) return "";
  PINTLE_ASSIGN_OR_RETURN(const int64_t after, RevisionShortlyBefore(past, selector));
  EarlierDeletions found(past, selector, &decoder, std::max(after, name_space.create_revision));
  PINTLE_RETURN_IF_ERROR(found.Search([&](std::string_view key) {
    const std::optional<ObjectKey> object = request.selection.keys.Parse(key);
    return object && object->name_space == request.target().name() && !IsNoiseByKey(*object) &&
           !members.contains(key);
  }));
  return found.Warning(request);
}

absl::StatusOr<std::string> FindEarlierDeletionsUnderPrefix(const Past& past,
                                                            const UndoRequest& request,
                                                            const Selector& selector,
                                                            int64_t last_write) {
  if (!HasTimeToSearchFrom(past, selector)) return "";
  PINTLE_ASSIGN_OR_RETURN(int64_t after, RevisionShortlyBefore(past, selector));
  // However slow the deletion of a prefix was, it began after the last write of its keys.
  if (selector.deleter && last_write > 0) after = std::min(after, last_write);
  KeyParts parts(request.target(), kKeysPerPart);
  const auto matches = [&](std::string_view key) { return request.target().Matches(key); };
  const auto sample = [&](const archive::Change& deletion) {
    if (!deletion.id.tombstone) return true;
    parts.Add(deletion.pair.key);
    return true;
  };
  PINTLE_RETURN_IF_ERROR(
      past.changes()
          .ReadBackward({matches, after, selector.after}, /*only_deletions=*/true, sample)
          .status());
  EarlierDeletions found(past, selector, nullptr, after);
  for (const Target& part : parts.Parts())
    PINTLE_RETURN_IF_ERROR(
        found.Search([&part](std::string_view key) { return part.Matches(key); }));
  return found.Warning(request);
}

}  // namespace pintle::server::undo
