#include "server/undo/plan/undo_scope.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/advice.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/history/object_facts.h"
#include "server/undo/plan/cascade.h"
#include "server/undo/plan/earlier_deletions.h"
#include "server/undo/plan/object_rules.h"
#include "server/undo/plan/unknown_authors.h"

namespace pintle::server::undo {
namespace {

class UndoScopeReader {
 public:
  UndoScopeReader(const Past& past, const UndoRequest& request, const Selector& selector,
                  const ObjectDecoder* decoder)
      : past_(past),
        request_(request),
        selection_(request.selection),
        selector_(selector),
        decoder_(decoder),
        scope_{selector, std::make_unique<Lives>(past.changes(), decoder, selector,
                                                 selector.has_later_changes ? INT64_MAX : 0)},
        lives_(*scope_.lives) {}

  absl::StatusOr<UndoScope> Run(const ReadLiveObject& live) {
    PINTLE_ASSIGN_OR_RETURN(newest_, past_.RevisionAt({}));
    PINTLE_RETURN_IF_ERROR(selector_.moment ? ReadTarget() : ReadWindow());
    if (decoder_ != nullptr) {
      PINTLE_RETURN_IF_ERROR(ReadReleases());
      if (request_.deletes_created)
        PINTLE_RETURN_IF_ERROR(FollowDependents(&Life::creation, newest_));
      PINTLE_RETURN_IF_ERROR(ReadNeeded());
      if (!selector_.has_later_changes) ObserveAccess(live);
    }
    NoteMissing(lives_.extent());
    scope_.misses_changes |= selector_.is_behind && selector_.moment;
    if (selector_.moment && request_.target().is_namespace()) SuggestEarlierDeletions();
    return std::move(scope_);
  }

 private:
  void NoteMissing(const archive::Extent& extent) {
    for (std::string& note : NotesOnMissingChanges(extent)) {
      if (std::ranges::count(scope_.warnings, note) == 0)
        scope_.warnings.push_back(std::move(note));
      scope_.misses_changes = true;
    }
  }

  absl::StatusOr<archive::Values> DependentsOf(const std::vector<const Life*>& roots,
                                               const ReadValues& read) {
    PINTLE_ASSIGN_OR_RETURN(Dependents found,
                            ReadDependents(roots, selection_.keys, *decoder_, read));
    if (const size_t count = found.unreadable.size(); count > 0) {
      scope_.misses_changes = true;
      scope_.warnings.push_back(
          StrCat("left out: ", std::string(found.unreadable.front().message()),
                 count > 1 ? StrCat("; likewise ", count - 1, " more") : ""));
    }
    return std::move(found.values);
  }

  absl::Status CheckIsPlain(std::string_view key, std::string_view value) const {
    const std::string_view prefix = EtcdPrefixOf(key, value);
    if (prefix.empty() && !value.starts_with(std::string_view("k8s\0", 4)) &&
        !key.starts_with(kDefaultKeyRoot) && !key.starts_with(selection_.keys.prefix()))
      return absl::OkStatus();
    const bool is_other =
        !prefix.empty() && ObjectKeys(prefix).prefix() != selection_.keys.prefix();
    return base::Obstacle(
        request_.target().text() + " includes Kubernetes objects, whose old UIDs must not return",
        StrCat("Use a longer prefix, or name the objects as TYPE/NAME",
               is_other ? " with --etcd-prefix " + base::ShellWord(prefix) : "", "."));
  }

  // Under the target's prefix, or in the namespace that it is.
  bool IsInside(std::string_view key) const {
    const Target& target = request_.target();
    if (decoder_ == nullptr) return target.Matches(key);
    const std::optional<ObjectKey> object = selection_.keys.Parse(key);
    return object && target.is_namespace() && object->name_space == target.name() &&
           !IsNoiseByKey(*object);
  }

  absl::Status ReadTarget() {
    const Target& target = request_.target();
    const auto read = [this](const archive::KeyFilter& keys) {
      return past_.ValuesAt(*selector_.moment, keys);
    };
    PINTLE_ASSIGN_OR_RETURN(archive::Values values,
                            read([&](std::string_view key) { return target.Matches(key); }));
    if (values.empty() && target.is_single()) {
      if (decoder_ == nullptr) return NothingMatchesAt(selector_, target);
      const std::string state = DescribeState(selector_.after, selector_.time);
      return base::WithAdvice(
          absl::NotFoundError(StrCat(target.text(), " did not exist at ", state)),
          OtherPrefixesAdvice(past_, selection_.keys));
    }
    for (const auto& [key, pair] : values) {
      scope_.members.insert(key);
      if (decoder_ == nullptr) PINTLE_RETURN_IF_ERROR(CheckIsPlain(key, pair.value));
    }
    if (target.is_single()) scope_.named_key = values.begin()->first;
    if (decoder_ != nullptr) {
      PINTLE_RETURN_IF_ERROR(CheckOneMatches(scope_.members));
      PINTLE_ASSIGN_OR_RETURN(archive::Values dependents,
                              DependentsOf({&lives_.Begin(values.begin()->second)}, read));
      values.merge(dependents);
    }
    archive::KeySet followed;
    for (; !values.empty(); values.erase(values.begin())) {
      const Life& life = lives_.Begin(values.begin()->second);
      scope_.members.insert(life.key);
      if (!life.first->is_skipped) followed.insert(life.key);
    }
    return selector_.has_later_changes ? FollowMembers(std::move(followed)) : absl::OkStatus();
  }

  // A busy key is in every file, so only those are followed whose changes can alter the plan.
  absl::Status FollowMembers(archive::KeySet followed) {
    const bool is_whole = !selection_.names_authors();
    if (decoder_ == nullptr && !scope_.named_key.empty() && is_whole) return absl::OkStatus();
    if (decoder_ != nullptr && selector_.deleter) return lives_.Follow(std::move(followed));
    const auto is_wanted = [&](std::string_view key) {
      return followed.contains(key) || IsInside(key);
    };
    PINTLE_ASSIGN_OR_RETURN(archive::Values now,
                            request_.target().is_single() && !request_.target().is_namespace()
                                ? past_.changes().ValuesOf(newest_, followed)
                                : past_.changes().ValuesAt(newest_, is_wanted));
    for (; !now.empty(); now.erase(now.begin())) {
      const auto& [key, pair] = *now.begin();
      const VersionPtr version = LifeVersion::Of(pair, decoder_);
      if (!scope_.members.contains(key)) {
        // It was created since, which only --at selects.
        if (!request_.at || version->is_skipped ||
            (decoder_ == nullptr && !CheckIsPlain(key, pair.value).ok()))
          continue;
        scope_.members.insert(key);
        followed.insert(key);
      } else if (pair.create_revision <= selector_.after && !version->is_being_deleted &&
                 ((is_whole &&
                   (key == scope_.named_key || (decoder_ == nullptr && !request_.overwrites))) ||
                  version->content == lives_.Of(key).front().first->content)) {
        followed.erase(key);
      }
    }
    return lives_.Follow(std::move(followed));
  }

  bool MayMatterToWindow(std::string_view key) const {
    const std::optional<ObjectKey> object = selection_.keys.Parse(key);
    if (object ? IsNoiseByKey(*object) : selection_.keys.IsServerRecord(key)) return false;
    // An owner is in its dependent's namespace, or in none.
    return selection_.MatchesKey(key) ||
           (object && decoder_ != nullptr &&
            (object->name_space.empty() || selection_.IsInNamespace(*object) ||
             std::ranges::any_of(selection_.targets, &Target::may_be_cluster_scoped)));
  }

  // The keys that the selection has written, and the objects that were deleted after that. The
  // other objects that were edited after that go to `edited`.
  absl::StatusOr<archive::KeySet> FindKeysOfWindow(archive::KeySet& edited) {
    archive::KeySet keys;
    std::set<std::string> prefixes;
    UnknownAuthors unknown(selection_.keys, decoder_);
    const auto note = [&](const archive::Change& change) {
      const std::string_view key = change.pair.key;
      const ChangeAuthor author(change.author);
      const bool is_selected = selector_.Selects(change.id.revision.main, author);
      const bool is_object = selection_.keys.Parse(key).has_value();
      if (!selection_.authors.empty() && is_object == (decoder_ != nullptr) &&
          selection_.MatchesKey(key))
        unknown.Add(change, author);
      if (is_object && change.id.tombstone && change.id.revision.sub > 0)
        lives_.NoteBulkDeletion(change.id.revision.main);
      const std::string_view prefix =
          is_object || decoder_ == nullptr
              ? ""
              : EtcdPrefixOf(key,
                             change.id.tombstone ? std::nullopt : std::optional(change.pair.value));
      if (!prefix.empty()) {
        prefixes.emplace(prefix);
      } else if (is_object != (decoder_ != nullptr)) {
        if (is_selected && (is_object || scope_.left_out.empty())) scope_.left_out.emplace(key);
      } else if (is_selected || (is_object && change.id.tombstone && !keys.empty())) {
        keys.emplace(key);  // any deleted object may turn out to be a dependent
      } else if (is_object && change.pair.version > 1 && !keys.empty()) {
        edited.emplace(key);
      }
      return absl::OkStatus();
    };
    const auto is_wanted = [this](std::string_view key) { return MayMatterToWindow(key); };
    PINTLE_ASSIGN_OR_RETURN(
        const archive::Extent extent,
        past_.changes().ReadChanges({is_wanted, selector_.after, selector_.until}, note));
    NoteMissing(extent);
    if (!prefixes.empty()) scope_.warnings.push_back(OtherPrefixesAdvice(prefixes));
    PINTLE_ASSIGN_OR_RETURN(scope_.unknown_authors,
                            unknown.Count(past_.changes(), selector_.after));
    return keys;
  }

  absl::Status ReadWindow() {
    archive::KeySet edited;
    PINTLE_ASSIGN_OR_RETURN(archive::KeySet keys, FindKeysOfWindow(edited));
    PINTLE_RETURN_IF_ERROR(lives_.Follow(std::move(keys)));
    if (decoder_ != nullptr) {
      PINTLE_RETURN_IF_ERROR(FollowOrphans(std::move(edited)));
      // Controllers may not have reached all dependents by the window's end.
      return FollowDependents(&Life::deletion, std::min(selector_.until, newest_));
    }
    for (const auto& [key, lives] : lives_.by_key()) {
      const absl::Status is_plain =
          CheckIsPlain(key, Str(lives.front().first->object.Unpack(), "value"));
      if (!is_plain.ok() && !request_.target().key().empty()) return is_plain;
      if (!is_plain.ok()) scope_.left_out.insert(key);
    }
    return absl::OkStatus();
  }

  // The garbage collector removes the reference to a deleted owner from a dependent that stays, so
  // by the window's end nothing links the two. This follows those of `edited` that had such an
  // owner when the deletions began, or did not exist yet.
  absl::Status FollowOrphans(archive::KeySet edited) {
    std::set<std::string, std::less<>> deleted;  // UIDs
    int64_t first_deletion = INT64_MAX;
    for (const auto& [key, lives] : lives_.by_key()) {
      edited.erase(key);
      for (const Life& life : lives) {
        if (!life.deletion) continue;
        deleted.emplace(Str(life.last->outline(), "metadata.uid"));
        first_deletion = std::min(first_deletion, life.deletion->revision);
      }
    }
    if (first_deletion > selector_.until || deleted.empty()) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(const archive::Values before,
                            past_.changes().ValuesOf(first_deletion, edited));
    const auto is_deleted = [&](const nlohmann::json& owner) {
      return deleted.contains(Str(owner, "uid"));
    };
    for (const auto& [key, pair] : before) {
      const VersionPtr version = LifeVersion::Of(pair, decoder_);
      if (std::ranges::none_of(Array(version->outline(), "metadata.ownerReferences"), is_deleted))
        edited.erase(key);
    }
    return lives_.Follow(std::move(edited));
  }

  // The dependents, as they were at `revision`, of the lives in which that write is selected. An
  // owner that a controller has already deleted is not in that state, so it has to be a root
  // itself.
  absl::Status FollowDependents(std::optional<Life::Write> Life::*write, int64_t revision) {
    const Cascade cascade(lives_, selection_.keys);
    const auto is_selected = [write](const Life& life) {
      return life.*write && (life.*write)->is_selected;
    };
    std::vector<const Life*> roots;
    for (const auto& [key, lives] : lives_.by_key()) {
      for (const Life& life : lives) {
        const bool went_along =
            write == &Life::deletion && life.deletion && is_selected(cascade.Origin(life));
        if (is_selected(life) || went_along) roots.push_back(&life);
      }
    }
    const auto read = [&](const archive::KeyFilter& keys) {
      return past_.changes().ValuesAt(revision, keys);
    };
    archive::KeySet keys;
    PINTLE_ASSIGN_OR_RETURN(archive::Values dependents, DependentsOf(roots, read));
    for (; !dependents.empty(); dependents.erase(dependents.begin()))
      keys.insert(dependents.begin()->first);
    return lives_.Follow(std::move(keys));
  }

  // All records of the known releases: an uninstall marks only the newest.
  absl::Status FollowRecords() {
    const auto stem = [](std::string_view key) { return key.substr(0, key.rfind(".v")); };
    archive::KeySet stems;
    for (const auto& [key, lives] : lives_.by_key()) {
      if (!lives.back().last->helm_status.empty()) stems.emplace(stem(key));
    }
    if (stems.empty() || !selector_.has_later_changes) return absl::OkStatus();
    archive::KeySet keys;
    const auto note = [&](const archive::Change& change) {
      keys.emplace(change.pair.key);
      return absl::OkStatus();
    };
    const auto is_record = [&](std::string_view key) { return stems.contains(stem(key)); };
    PINTLE_RETURN_IF_ERROR(
        past_.changes().ReadChanges({is_record, selector_.after}, note).status());
    if (request_.at && request_.target().is_namespace())
      scope_.members.insert(keys.begin(), keys.end());
    return lives_.Follow(std::move(keys));
  }

  // A release's objects may be anywhere.
  absl::Status ReadReleases() {
    PINTLE_RETURN_IF_ERROR(FollowRecords());
    const auto is_wanted = [&](std::string_view key) {
      const std::optional<ObjectKey> object = selection_.keys.Parse(key);
      return object && !IsNoiseByKey(*object);
    };
    archive::ChangeQuery query{is_wanted, INT64_MAX, 0};
    for (const auto& [key, lives] : lives_.by_key()) {
      for (const Life& life : lives) {
        if (life.uninstalled == 0 || !life.deletion) continue;
        query = {is_wanted, std::min(query.after, life.deletion->revision),
                 std::max(query.through, life.uninstalled)};
      }
    }
    if (query.through == 0) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(archive::KeySet keys, KeysDeletedIn(past_, query));
    return lives_.Follow(std::move(keys));
  }

  // Namespaces, CRDs and volumes.
  absl::Status ReadNeeded() {
    archive::KeySet needed;
    for (const auto& [key, lives] : lives_.by_key()) {
      for (std::string& container : ContainersOf(selection_.keys, key))
        needed.insert(std::move(container));
      for (const Life& life : lives) needed.insert(VolumeKeyOf(selection_.keys, life.last->object));
    }
    needed.erase("");
    if (selector_.has_later_changes || needed.empty()) return lives_.Follow(std::move(needed));
    PINTLE_ASSIGN_OR_RETURN(const archive::Values values,
                            past_.ValuesAt(*selector_.moment, [&](std::string_view key) {
                              return needed.contains(key);
                            }));
    for (const auto& [key, pair] : values) lives_.Begin(pair);
    return absl::OkStatus();
  }

  // Without later changes, only the cluster shows whether a binding went with something else.
  void ObserveAccess(const ReadLiveObject& live) {
    const Cascade cascade(lives_, selection_.keys);
    archive::KeySet keys;
    for (const auto& [key, lives] : lives_.by_key()) {
      const Life& life = lives.front();
      if (!life.last->helm_status.empty()) keys.insert(key);
      if (!life.last->grants_access) continue;
      for (const Life* each : cascade.Ancestry(life, /*with_releases=*/false))
        keys.insert(each->key);
    }
    for (const std::string& key : keys) {
      const LifeVersion& version = *lives_.Of(key).front().last;
      const bool is_grant = version.grants_access && key != scope_.named_key;
      const absl::StatusOr<nlohmann::json> now =
          version.problem.ok() ? live(version) : version.problem;
      if (!now.ok() && !is_grant) continue;
      lives_.Observe(key, now.value_or(nlohmann::json()),
                     {.revision = selector_.after + (is_grant ? 2 : 1),
                      .is_selected = !is_grant || !selection_.names_authors()});
    }
  }

  // A failure is ignored, because the plan does not need the files before its moment.
  void SuggestEarlierDeletions() {
    const std::string warning =
        FindEarlierDeletionsInNamespace(past_, request_, selector_, *decoder_,
                                        *lives_.Of(scope_.named_key).front().first, scope_.members)
            .value_or("");
    if (!warning.empty()) scope_.warnings.push_back(warning);
  }

  const Past& past_;
  const UndoRequest& request_;
  const ChangeSelection& selection_;
  const Selector& selector_;
  const ObjectDecoder* const decoder_;
  int64_t newest_ = 0;
  UndoScope scope_;
  Lives& lives_;
};

}  // namespace

absl::StatusOr<UndoScope> ReadUndoScope(const Past& past, const UndoRequest& request,
                                        Selector& selector, const ObjectDecoder* decoder,
                                        const ReadLiveObject& live) {
  absl::StatusOr<UndoScope> scope = UndoScopeReader(past, request, selector, decoder).Run(live);
  if (!request.at || !selector.has_later_changes || !absl::IsDataLoss(scope.status())) return scope;
  // The state itself may be intact.
  selector.has_later_changes = false;
  absl::StatusOr<UndoScope> alone = UndoScopeReader(past, request, selector, decoder).Run(live);
  if (alone.ok())
    alone->warnings.push_back("cannot tell what others have changed since: " +
                              std::string(scope.status().message()));
  return alone;
}

absl::Status NothingMatchesAt(const Selector& selector, const Target& target) {
  return absl::NotFoundError(StrCat("at ", DescribeState(selector.after, selector.time),
                                    ", nothing matches ", target.text()));
}

std::string VolumeKeyOf(const ObjectKeys& keys, const PackedObject& object) {
  if (!IsKind(object.outline(), "PersistentVolumeClaim")) return "";
  const std::string name(Str(object.Unpack(), "spec.volumeName"));
  return name.empty() ? "" : keys.KeyOf({"persistentvolumes", "", name});
}

}  // namespace pintle::server::undo
