#include "server/cli/undo/versions/undo_scope.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/advice.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/core/plan.h"
#include "server/cli/past/author_roles.h"
#include "server/cli/past/object_changes.h"
#include "server/cli/past/object_facts.h"
#include "server/cli/undo/object_rules.h"
#include "server/cli/undo/versions/dependencies.h"

namespace pintle::server::cli {
namespace {

// How far from the selected deletions others may belong to the same command.
constexpr absl::Duration kVicinity = absl::Minutes(1);

WriteMark MarkOfChange(const ObjectChange& change, const UndoRequest& request) {
  const bool has_authors = !request.selection.authors.empty();
  if (change.cause != nullptr) {
    // A controller reverses its own edits once their cause is reversed.
    const bool is_reversed = change.cause->kind == ChangeKind::kDeleted ||
                             (change.cause->kind == ChangeKind::kEdited && request.overwrites);
    const bool is_routine = !has_authors && IsComponentUser(change.cause->author);
    return change.is_selected && change.kind == ChangeKind::kDeleted && is_reversed && !is_routine
               ? WriteMark::kSelected
               : WriteMark::kConsequence;
  }
  if (change.is_selected && (has_authors || !IsComponentUser(change.author)))
    return WriteMark::kSelected;
  return change.is_in_scope && change.author.empty() ? WriteMark::kUnknownAuthor : WriteMark::kNone;
}

class UndoScopeReader {
 public:
  UndoScopeReader(const Past& past, const UndoRequest& request, const UndoStart& start,
                  const ObjectDecoder* decoder)
      : past_(past),
        request_(request),
        selection_(request.selection),
        start_(start),
        decoder_(decoder),
        scope_{start} {}

  absl::StatusOr<UndoScope> Run() {
    PINTLE_ASSIGN_OR_RETURN(newest_, past_.RevisionAt({}));
    PINTLE_RETURN_IF_ERROR(start_.moment ? ReadTarget() : ReadWindow());
    if (!WholeNamespace().empty()) PINTLE_RETURN_IF_ERROR(ReadNeighbors());
    PINTLE_RETURN_IF_ERROR(ReadNeeded());
    for (std::string& note : NotesOnMissingChanges(scope_.lives->extent()))
      scope_.warnings.push_back(std::move(note));
    // The plan does not need the files before the start.
    if (start_.moment) WarnOfEarlierDeletions().IgnoreError();
    return std::move(scope_);
  }

 private:
  std::string WholeNamespace() const {
    if (selection_.targets.empty()) return selection_.name_space;
    return request_.target().is_namespace() ? request_.target().name() : "";
  }

  absl::StatusOr<archive::Values> StateOf(const archive::KeyFilter& keys) const {
    return start_.moment ? past_.ValuesAt(*start_.moment, keys)
                         : past_.changes().ValuesAt(std::min(start_.until, newest_), keys);
  }

  absl::StatusOr<archive::Values> DependentsOf(const std::vector<const Life*>& roots) {
    const auto read = [this](const archive::KeyFilter& keys) { return StateOf(keys); };
    PINTLE_ASSIGN_OR_RETURN(Dependents found,
                            ReadDependents(roots, selection_.keys, *decoder_, read));
    if (const size_t count = found.unreadable.size(); count > 0) {
      scope_.warnings.push_back(
          StrCat("left out: ", std::string(found.unreadable.front().message()),
                 count > 1 ? StrCat("; likewise ", count - 1, " more") : ""));
    }
    return std::move(found.values);
  }

  absl::Status CheckIsPlain(std::string_view key, std::string_view value) const {
    const std::string_view prefix = EtcdPrefixOf(key, value);
    if (prefix.empty() && !value.starts_with(std::string_view("k8s\0", 4)) &&
        !key.starts_with(kObjectsPrefix) && !key.starts_with(selection_.keys.prefix()))
      return absl::OkStatus();
    const bool is_other =
        !prefix.empty() && ObjectKeys(prefix).prefix() != selection_.keys.prefix();
    return Obstacle(
        request_.target().text() + " includes Kubernetes objects, whose old UIDs must not return",
        StrCat("Use a longer prefix, or name the objects as TYPE/NAME",
               is_other ? " with --etcd-prefix " + ShellWord(prefix) : "", "."));
  }

  absl::Status ReadTarget() {
    const Target& target = request_.target();
    scope_.lives = std::make_unique<Lives>(past_.changes(), decoder_, start_.revision,
                                           start_.has_later_changes ? INT64_MAX : 0);
    PINTLE_ASSIGN_OR_RETURN(archive::Values values,
                            StateOf([&](std::string_view key) { return target.Matches(key); }));
    if (values.empty()) {
      const std::string state = DescribeState(start_.revision, start_.time);
      if (decoder_ == nullptr)
        return absl::NotFoundError(StrCat("at ", state, ", nothing matches ", target.text()));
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
                              DependentsOf({&scope_.lives->Begin(values.begin()->second)}));
      values.merge(dependents);
    }
    return FollowMembers(values);
  }

  // A busy key is in every file, so only those are followed whose changes can alter the plan.
  absl::Status FollowMembers(const archive::Values& values) {
    archive::KeySet followed;
    for (const auto& [key, pair] : values) {
      scope_.members.insert(key);
      if (!scope_.lives->Begin(pair).first->IsSkipped()) followed.insert(key);
    }
    if (!start_.has_later_changes || (decoder_ == nullptr && !scope_.named_key.empty()))
      return absl::OkStatus();
    if (decoder_ != nullptr && start_.is_before_deletion)
      return scope_.lives->Follow(std::move(followed));
    PINTLE_ASSIGN_OR_RETURN(const archive::Values now, past_.changes().ValuesOf(newest_, followed));
    for (const auto& [key, pair] : now) {
      const LifeVersion version(pair, decoder_);
      if (pair.create_revision > start_.revision || version.IsBeingDeleted()) continue;
      if (key == scope_.named_key || (decoder_ == nullptr && !request_.overwrites) ||
          version.HasContentOf(*scope_.lives->Of(key).front().first))
        followed.erase(key);
    }
    return scope_.lives->Follow(std::move(followed));
  }

  absl::Status NoteChange(const ObjectChange& change, WriteMarks& marks, archive::KeySet& keys) {
    const WriteMark mark = MarkOfChange(change, request_);
    if (change.kind == ChangeKind::kRemoved) return absl::OkStatus();
    const bool can_be_reversed = change.kind != ChangeKind::kCreated;
    absl::Status is_plain;
    if (decoder_ == nullptr) is_plain = CheckIsPlain(change.key, change.before.value_or(""));
    if (!is_plain.ok() && !request_.target().key().empty()) return is_plain;
    if (!is_plain.ok() || (decoder_ != nullptr && !selection_.keys.Parse(change.key))) {
      if (mark == WriteMark::kSelected && can_be_reversed) scope_.left_out.insert(change.key);
      return absl::OkStatus();
    }
    if (selection_.keys.IsServerRecord(change.key)) return absl::OkStatus();
    if (mark != WriteMark::kNone) marks[{change.key, change.revision}] = mark;
    const bool follows_deletion =
        change.cause != nullptr && change.cause->kind == ChangeKind::kDeleted;
    const bool is_marked = mark == WriteMark::kSelected || mark == WriteMark::kUnknownAuthor;
    // Any deleted object may turn out to be a dependent.
    if (can_be_reversed && (is_marked || follows_deletion ||
                            (decoder_ != nullptr && change.kind == ChangeKind::kDeleted)))
      keys.insert(change.key);
    return absl::OkStatus();
  }

  absl::Status ReadWindow() {
    WriteMarks marks;
    archive::KeySet keys;
    const auto note = [&](const ObjectChange& change) { return NoteChange(change, marks, keys); };
    PINTLE_ASSIGN_OR_RETURN(
        const ChangesRead read,
        ReadObjectChanges(past_, selection_, decoder_ != nullptr ? *decoder_ : ObjectDecoder(), {},
                          note));
    if (read.has_gap && keys.empty()) scope_.warnings = read.notes;
    if (!read.other_prefixes.empty())
      scope_.warnings.push_back(OtherPrefixesAdvice(read.other_prefixes));
    scope_.lives = std::make_unique<Lives>(past_.changes(), decoder_, start_.revision, INT64_MAX,
                                           std::move(marks));
    PINTLE_RETURN_IF_ERROR(scope_.lives->Follow(std::move(keys)));
    if (decoder_ == nullptr) return absl::OkStatus();
    // Controllers may not have reached all of them yet.
    PINTLE_ASSIGN_OR_RETURN(const archive::Values remaining, DependentsOf(Deleted()));
    archive::KeySet more;
    for (const auto& [key, pair] : remaining) more.insert(key);
    return scope_.lives->Follow(std::move(more));
  }

  std::vector<const Life*> Deleted() const {
    std::vector<const Life*> deleted;
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      for (const Life& life : lives) {
        if (life.deletion &&
            (start_.moment ? !life.creation : life.deletion->mark == WriteMark::kSelected))
          deleted.push_back(&life);
      }
    }
    return deleted;
  }

  // Under the target's prefix, or of objects anywhere.
  absl::StatusOr<archive::KeySet> KeysDeletedIn(int64_t after, int64_t through) const {
    const auto is_wanted = [&](std::string_view key) {
      if (decoder_ == nullptr) return request_.target().Matches(key);
      const std::optional<ObjectKey> object = selection_.keys.Parse(key);
      return object && !IsNoiseByKey(*object) && (object->resource != "pods" || IsInside(key));
    };
    archive::KeySet keys;
    const auto note = [&](const archive::Change& change) {
      if (change.is_time_known) keys.emplace(change.pair.key);
      return true;
    };
    PINTLE_RETURN_IF_ERROR(
        past_.changes()
            .ReadBackward({is_wanted, after, through}, /*only_deletions=*/true, note)
            .status());
    return keys;
  }

  bool IsInside(std::string_view key) const {
    const std::optional<ObjectKey> object = selection_.keys.Parse(key);
    return !object ||
           (object->resource == kNamespaceResource ? object->name : object->name_space) ==
               WholeNamespace();
  }

  absl::Status ReadNeighbors() {
    Life::Write last;
    for (const Life* life : Deleted()) {
      if (life->deletion && life->deletion->revision > last.revision) last = *life->deletion;
    }
    if (last.revision == 0) return absl::OkStatus();
    const int64_t end = std::max(
        last.revision, past_.RevisionAt({.time = last.time + kVicinity}).value_or(newest_));
    PINTLE_ASSIGN_OR_RETURN(scope_.neighbors,
                            KeysDeletedIn(start_.revision, std::min(end, start_.until)));
    // What was created inside after the start is followed too: it may have owned a member.
    archive::KeySet followed = scope_.neighbors;
    std::erase_if(followed, [&](const std::string& key) { return scope_.members.contains(key); });
    std::erase_if(scope_.neighbors, [&](const std::string& key) { return IsInside(key); });
    return scope_.lives->Follow(std::move(followed));
  }

  // Namespaces, CRDs and volumes.
  absl::Status ReadNeeded() {
    archive::KeySet needed;
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      for (std::string& container : ContainersOf(selection_.keys, key))
        needed.insert(std::move(container));
      for (const Life& life : lives) needed.insert(VolumeKeyOf(selection_.keys, life.last->object));
    }
    needed.erase("");
    if (start_.has_later_changes || needed.empty()) return scope_.lives->Follow(std::move(needed));
    PINTLE_ASSIGN_OR_RETURN(const archive::Values values,
                            StateOf([&](std::string_view key) { return needed.contains(key); }));
    for (const auto& [key, pair] : values) scope_.lives->Begin(pair);
    return absl::OkStatus();
  }

  // A pause splits what the operator saw as one deletion. So does `kubectl delete -f` with the
  // namespace last.
  absl::Status WarnOfEarlierDeletions() {
    if ((request_.target().is_single() && WholeNamespace().empty()) || past_.is_backup() ||
        start_.time == absl::InfiniteFuture())
      return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(const int64_t after,
                            past_.RevisionAt({.time = start_.time - kVicinity}));
    PINTLE_ASSIGN_OR_RETURN(archive::KeySet keys, KeysDeletedIn(after, start_.revision));
    Lives earlier(past_.changes(), decoder_, after, start_.revision);
    PINTLE_RETURN_IF_ERROR(earlier.Follow(std::move(keys)));
    const Cascade cascade(earlier, selection_.keys);
    std::multimap<int64_t, const Life*> missed;
    for (const auto& [key, lives] : earlier.by_key()) {
      const Life& life = lives.back();
      const LifeVersion& last = *life.last;
      if (!life.deletion || scope_.members.contains(key) || last.lease || !last.problem.ok() ||
          last.IsSkipped() || cascade.Chain(life).back()->key == scope_.named_key)
        continue;
      if (IsInside(key) || HelmReleaseOf(last.object).starts_with(WholeNamespace() + "/"))
        missed.emplace(life.deletion->revision, &life);
    }
    if (missed.empty()) return absl::OkStatus();
    const int64_t first = missed.begin()->first;
    // --at reverses no revocations.
    const auto needs_window = [](const auto& each) { return GrantsAccess(*each.second); };
    std::string command = request_.Again({"--at", "--by"}, StrCat("--at ", first - 1));
    if (std::ranges::any_of(missed, needs_window)) {
      command = request_.Again({"object", "--namespace", "--at", "--by"},
                               StrCat(decoder_ == nullptr ? "" : "-n " + WholeNamespace() + " ",
                                      "--since ", first, " --until ", start_.revision + 1));
    }
    scope_.warnings.push_back(
        StrCat(LabelOfLife(*missed.begin()->second),
               missed.size() > 1 ? StrCat(" and ", missed.size() - 1, " more") : "",
               " had been deleted in the minute before. To include that, run: ", command));
    return absl::OkStatus();
  }

  const Past& past_;
  const UndoRequest& request_;
  const Selection& selection_;
  const UndoStart& start_;
  const ObjectDecoder* const decoder_;
  int64_t newest_ = 0;
  UndoScope scope_;
};

}  // namespace

absl::StatusOr<UndoScope> ReadUndoScope(const Past& past, const UndoRequest& request,
                                        const UndoStart& start, const ObjectDecoder* decoder) {
  absl::StatusOr<UndoScope> scope = UndoScopeReader(past, request, start, decoder).Run();
  if (!request.at || !start.has_later_changes || !absl::IsDataLoss(scope.status())) return scope;
  // The state itself may be intact.
  const std::string problem(scope.status().message());
  UndoStart alone = start;
  alone.has_later_changes = false;
  scope = UndoScopeReader(past, request, alone, decoder).Run();
  if (scope.ok())
    scope->warnings.push_back("cannot tell what others have changed since: " + problem);
  return scope;
}

std::string VolumeKeyOf(const ObjectKeys& keys, const nlohmann::json& object) {
  const std::string_view name = Str(object, "spec.volumeName");
  return name.empty() || !IsKind(object, "PersistentVolumeClaim")
             ? ""
             : keys.KeyOf({"persistentvolumes", "", name});
}

}  // namespace pintle::server::cli
