#include "server/undo/plan/planner.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/advice.h"
#include "base/check.h"
#include "base/shell_word.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"
#include "server/undo/plan/volume_storage.h"

namespace pintle::server::undo {
namespace {

constexpr char kGrantsAccess[] = "it grants access, so it must be named; ";

// The provisioner has deleted it with its storage, so the deletion was not a loss of its own.
bool IsReclaimedVolume(const Life& life) {
  if (!IsKind(life.last->outline(), "PersistentVolume")) return false;
  return Str(life.last->object.Unpack(), "status.phase") == "Released" &&
         StorageOf(life, /*has_gaps=*/false) == VolumeStorage::kReclaimed;
}

VersionPtr WithIdentityOf(const Life& life, const LifeVersion& version) {
  nlohmann::json object = version.object.Unpack();
  if (object.is_null()) return life.last;
  for (const char* path : {"metadata.uid", "metadata.ownerReferences"})
    Set(object, path, At(life.last->outline(), path));
  return version.With(object);
}

// Somebody has asked for this very object.
bool WasRequested(const Life& life) {
  const LifeVersion& first = *life.first;
  const AuthorRole role = life.creation ? life.creation->author.role() : AuthorRole::kUnknown;
  if (role == AuthorRole::kPerson) return true;
  return role != AuthorRole::kComponent && !first.is_skipped && !first.is_automatic &&
         ControllerReferenceOf(first.outline()).is_null() &&
         !IsAnyKind(first.outline(), {"Node", "CSINode", "PersistentVolume"});
}

class VersionChooser {
 public:
  VersionChooser(const UndoRequest& request, const UndoScope& scope, const Cascade& cascade)
      : request_(request), scope_(scope), cascade_(cascade), has_window_(!scope.selector.moment) {}

  std::vector<UndoChoice> Run() {
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      for (const Life& life : lives) {
        if (IsTakenBySelection(life)) lost_.insert(&life);
      }
      if (const Life* const life = LifeToRestore(lives)) restored_[key] = life;
      // Only a new installation, or an upgrade, leaves a record that is newer than the selection.
      if (const Life& life = lives.back();
          !life.last->helm_status.empty() && life.creation && !life.deletion && !IsMadeByUndo(life))
        renewed_releases_.insert(life.last->release);
    }
    std::vector<UndoChoice> all;
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      UndoChoice choice =
          restored_.contains(key) ? ForLost(*restored_[key]) : ForOther(lives.back());
      // An edit of an earlier life is not reversed, and must still be named.
      for (auto life = lives.rbegin(); choice.life == nullptr && life != lives.rend(); ++life) {
        if (has_window_ && HasEditsToReverse(*life)) choice = ForOther(*life);
      }
      if (choice.life == nullptr) continue;
      if (key != scope_.named_key && IsReclaimedVolume(*choice.life)) continue;
      choice.version = WithFormerOwners(*choice.life, choice.version);
      all.push_back(std::move(choice));
    }
    return all;
  }

  // These depend on what else the plan does, so they come after --only and --exclude.
  void LeaveUnsafeChoices(std::vector<UndoChoice>& choices) const {
    std::map<const Life*, UndoChoice*> planned;
    std::set<std::string_view> releases;
    for (UndoChoice& each : choices) {
      if (!each.why_left.empty()) continue;
      planned[each.life] = &each;
      const LifeVersion& last = *each.life->last;
      if (each.is_lost && !last.helm_status.empty() && !renewed_releases_.contains(last.release))
        releases.insert(last.release);
    }
    // Somebody's new object of the same name is not the one that a binding went with.
    const auto returns = [&](const Life* life) {
      if (!life->last->helm_status.empty()) return releases.contains(life->last->release);
      const Life& latest = scope_.lives->Of(life->key).back();
      return planned.contains(life) && lost_.contains(life) &&
             (lost_.contains(&latest) || IsMadeByUndo(latest));
    };
    for (const auto& [life, choice] : planned) {
      const std::vector<const Life*> ancestry = cascade_.Ancestry(*life, /*with_releases=*/true);
      if (choice->is_lost && IsWithheld(*life) && scope_.lives->Of(life->key).back().deletion &&
          std::none_of(ancestry.begin() + 1, ancestry.end(), returns))
        choice->why_left = StrCat(kGrantsAccess, "what it went with does not return");
    }
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      const Life& life = lives.back();
      const auto deletes = [&](const Life* each) {
        return planned.contains(each) && planned[each]->is_unwanted;
      };
      if (!request_.deletes_created || deletes(&life) || !WasRequested(life) ||
          (life.deletion && !restored_.contains(key)))
        continue;
      for (const Life* each : cascade_.Ancestry(life, /*with_releases=*/false)) {
        if (deletes(each))
          planned[each]->why_left = LabelOf(life.last->outline()) + " would go with it";
      }
    }
  }

 private:
  bool IsInScope(const Life& life) const {
    return has_window_ ? request_.selection.MatchesKey(life.key)
                       : scope_.members.contains(life.key);
  }

  // A time or a backup alone says nothing about who should have access.
  bool IsWithheld(const Life& life) const {
    return life.last->grants_access && !request_.selection.names_authors() && !IsNamed(life);
  }
  bool IsNamed(const Life& life) const {
    const auto names = [&](const Target& each) {
      return each.is_single() && each.Matches(life.key);
    };
    return std::ranges::any_of(request_.selection.targets, names) ||
           IsNamedByOnly(request_, life.key);
  }

  // Its deletion was somebody's own decision, although it was about to go with another object.
  bool WasDeletedByHand(const Life& life) const {
    const Life& origin = cascade_.Origin(life);
    return life.deletion && origin.deletion &&
           life.deletion->author.role() == AuthorRole::kPerson &&
           !life.deletion->author.SharesCommandWith(origin.deletion->author);
  }

  bool IsDeletionSelected(const Life& life) const {
    const Life& origin = cascade_.Origin(life);
    const Life& cause =
        WasDeletedByHand(life) && (life.last->grants_access || life.deletion->is_selected) ? life
                                                                                           : origin;
    if (!cause.deletion) return false;
    if (life.key == scope_.named_key && !life.creation) return true;
    // Removing a finalizer only ends a deletion that began before the window.
    return IsInScope(life) && cause.deletion->is_selected &&
           !(has_window_ && cause.last->is_being_deleted);
  }

  bool IsTakenBySelection(const Life& life) const {
    const bool was_revoked = life.last->grants_access && WasDeletedByHand(life);
    // A namespace takes an owner and its dependents at once, so the chain need not have the owner.
    return std::ranges::any_of(cascade_.Ancestry(life, /*with_releases=*/true),
                               [&](const Life* each) {
                                 return (each == &life || !was_revoked) &&
                                        &cascade_.Origin(*each) == &cascade_.Origin(life) &&
                                        IsDeletionSelected(*each) && !IsWithheld(*each);
                               });
  }

  const Life* LifeToRestore(const std::vector<Life>& lives) const {
    const auto is_wanted = [&](const Life& each) {
      return lost_.contains(&each) || IsDeletionSelected(each);
    };
    auto life = std::find_if(lives.rbegin(), lives.rend(), is_wanted);
    if (life == lives.rend() || (!has_window_ && lives.front().creation)) return nullptr;
    if (lives.front().key == scope_.named_key) return lives.data();
    // A window takes the latest loss, unless what the selection has created does not count.
    const auto is_replacement = [&](const Life& later, const Life& earlier) {
      if (!later.creation || !later.creation->is_selected || later.persons_edit ||
          !is_wanted(earlier))
        return false;
      return !has_window_ || request_.deletes_created || !request_.selection.command.empty();
    };
    while (std::next(life) != lives.rend() && is_replacement(*life, *std::next(life))) ++life;
    // Somebody else has replaced the loss, so only the edits of the replacement are left to
    // reverse.
    const Life& latest = lives.back();
    if (has_window_ && !is_wanted(latest) && !latest.edits.empty() && IsForeignCreation(latest))
      return nullptr;
    const bool cancels_out = life->creation && life->creation->is_selected &&
                             (request_.deletes_created || !request_.selection.command.empty());
    return cancels_out ? nullptr : &*life;
  }

  static bool IsForeignCreation(const Life& life) {
    return life.creation && !life.creation->is_selected && !IsMadeByUndo(life) &&
           life.creation->author.role() != AuthorRole::kComponent;
  }

  void ReverseEdits(const Life& life, UndoChoice& choice) const {
    choice.version = life.edits.front().before;
    choice.revision = life.edits.front().revision - 1;
    if (life.other_edit < life.edits.front().revision) return;
    nlohmann::json object = life.last->object.Unpack();
    const nlohmann::json definition = life.definition.Unpack();
    // Somebody else's change of a role or a binding may be a revocation.
    const bool forces = request_.forces && (!life.last->grants_access || IsNamed(life));
    for (auto edit = life.edits.rbegin(); edit != life.edits.rend(); ++edit) {
      for (const VersionPtr& each : {edit->before, edit->after, life.last}) {
        choice.version = each;
        if (!each->problem.ok()) return;
      }
      ReverseEdit(
          {ForCreation(edit->before->object.Unpack()), ForCreation(edit->after->object.Unpack()),
           definition, &edit->changed_later, forces},
          object, choice.conflicts);
    }
    choice.version = life.edits.front().before->With(object);
    for (auto& [path, note] : choice.conflicts) note += forces ? "; overwritten" : "; left alone";
    if (choice.conflicts.empty() || forces) return;
    choice.rest = request_.forces
                      ? "a role or a binding is forced only by its name"
                      : "--force-conflicts also reverses what others have changed since";
  }

  // Helm would be left with two deployed records of a release, or with none.
  bool HasEditsToReverse(const Life& life) const {
    return !life.edits.empty() && IsInScope(life) &&
           (life.last->helm_status.empty() || request_.deletes_created ||
            (!has_window_ && !renewed_releases_.contains(life.last->release)));
  }

  UndoChoice ForLost(const Life& life) const {
    UndoChoice choice{.life = &life, .version = life.last, .is_lost = lost_.contains(&life)};
    if (HasEditsToReverse(life) && !scope_.selector.deleter) {
      if (IsWithheld(life)) {
        choice.rest = "in its last version, because it grants access";
      } else if (request_.overwrites || !has_window_) {
        ReverseEdits(life, choice);
      } else {
        choice.rest = "in its last version; --overwrite also reverses its edits";
      }
    }
    choice.revision = life.deletion && scope_.selector.has_later_changes
                          ? life.deletion->revision - 1
                          : scope_.selector.after;
    if (life.key == scope_.named_key) return choice;
    const Life& latest = scope_.lives->Of(life.key).back();
    if (IsWithheld(life)) {
      // A later life may have been narrowed on purpose.
      if (latest.deletion && &latest != &life) choice.version = WithIdentityOf(life, *latest.last);
      choice.basis = choice.version;
    }
    for (const Life* each = &life; each != nullptr; each = cascade_.TakenBy(*each)) {
      const auto chosen = restored_.find(each->key);
      if (chosen == restored_.end() || !choice.why_left.empty()) continue;
      choice.why_left = WhyStillDeleted(*each);
      if (chosen->second != each)
        choice.why_left = "it went with another " + LabelOf(each->last->outline());
      if (each != &life && !lost_.contains(each))
        choice.why_left = "it went with " + LabelOf(each->last->outline());
    }
    if (!choice.why_left.empty() && life.last->is_skipped) return {};
    if (choice.why_left.empty() && &latest != &life && !latest.deletion)
      CompareWithReplacement(latest, choice);
    return choice;
  }

  std::string WhyStillDeleted(const Life& life) const {
    const Life& latest = scope_.lives->Of(life.key).back();
    // It is back already, so nothing is withheld.
    if (!latest.deletion && latest.last->content == life.last->content && &latest != &life)
      return "";
    if (!lost_.contains(&life))
      return kGrantsAccess +
             life.deletion.value_or(*cascade_.Origin(life).deletion).Text("deleted");
    for (const std::string& key : ContainersOf(request_.selection.keys, life.key)) {
      const std::vector<Life>& lives = scope_.lives->Of(key);
      if (has_window_ && !lives.empty() && lives.back().deletion && !restored_.contains(key) &&
          !request_.selection.MatchesAuthor(lives.back().deletion->author))
        return lives.back().deletion->Text(LabelOf(lives.back().last->outline()) + " was deleted");
    }
    // An empty claim has to be deleted before the old one can return.
    if (&latest == &life || !latest.deletion || lost_.contains(&latest) ||
        IsKind(life.last->outline(), "PersistentVolumeClaim"))
      return "";
    return cascade_.Origin(latest).deletion.value_or(*latest.deletion).Text("deleted later");
  }

  void CompareWithReplacement(const Life& latest, UndoChoice& choice) const {
    choice.may_create = !latest.last->grants_access;
    // A claim is never overwritten, and has its own advice.
    if (latest.last->content == choice.version->content || latest.last->is_skipped ||
        IsKind(latest.last->outline(), "PersistentVolumeClaim"))
      return;
    if (IsForeignCreation(latest)) {
      choice.why_left = latest.creation->Text("created again");
    } else if (IsWithheld(latest)) {
      choice.why_left = StrCat(kGrantsAccess, "it exists, and differs");
    } else if (latest.persons_edit) {
      choice.why_left = latest.persons_edit->Text("changed later");
    } else if (latest.edits.empty() && !latest.first->is_automatic) {
      choice.basis = latest.first;  // so that an autoscaler's changes stay
    }
  }

  // A life whose deletion, if it has one, is not reversed.
  UndoChoice ForOther(const Life& life) const {
    UndoChoice choice{.life = &life, .version = life.last, .revision = scope_.selector.after};
    const Life& first = scope_.lives->Of(life.key).front();
    if (life.key == scope_.named_key && life.edits.empty()) return choice;
    const bool is_member = !has_window_ && IsInScope(life) && !first.creation;
    // After a deletion, only --prefix with --overwrite also takes the state of the survivors.
    // Without the later changes, nothing tells the survivors from the deleted, so all count.
    const bool takes_state = !scope_.selector.deleter || !scope_.selector.has_later_changes ||
                             (scope_.named_key.empty() && request_.overwrites);
    const bool has_edits = HasEditsToReverse(life) && takes_state;
    if (const auto& deletion = cascade_.Origin(is_member ? first : life).deletion) {
      if (life.last->is_skipped || lost_.contains(&life) || (!is_member && !has_edits)) return {};
      choice.revision = is_member ? choice.revision : life.edits.front().revision - 1;
      choice.why_left = (is_member && first.deletion ? *first.deletion : *deletion)
                            .Text(is_member ? "deleted separately" : "deleted later");
      return choice;
    }
    const bool is_created =
        life.creation && life.creation->is_selected && IsInScope(life) && WasRequested(life);
    if (is_created && (request_.deletes_created || !has_edits || !has_window_))
      return ForCreated(life);
    if (IsWithheld(life) || (scope_.selector.has_later_changes && has_edits))
      choice.basis = life.last;
    choice.may_create = is_member && !has_edits && !life.last->grants_access;
    if (!has_edits || (life.last->is_skipped && !request_.selection.names_authors())) {
      return (is_member && takes_state) || WithFormerOwners(life, life.last) != life.last
                 ? choice
                 : UndoChoice();
    }
    ReverseEdits(life, choice);
    if (is_created) choice.rest = "created by the selection; --delete-created deletes it";
    if (life.edits.front().before->content == life.last->content) return choice;
    if (life.last->is_skipped || life.edits.front().before->is_skipped)
      choice.why_left = "a controller manages it, or it has finished";
    if (IsWithheld(life) && choice.version->content != life.last->content)
      choice.why_left = StrCat(kGrantsAccess, "it was edited");
    return choice;
  }

  UndoChoice ForCreated(const Life& life) const {
    UndoChoice choice{.life = &life, .version = life.last, .is_unwanted = true};
    if (!request_.deletes_created) {
      choice.why_left = life.creation->Text("created") + "; --delete-created deletes it";
    } else if (life.persons_edit && !request_.forces) {
      choice.why_left =
          life.persons_edit->Text("changed later") + "; --force-conflicts deletes it anyway";
    }
    return choice;
  }

  // An orphan gets its references to the owners that return.
  VersionPtr WithFormerOwners(const Life& life, VersionPtr version) const {
    for (const Life::FormerOwner& former : life.former_owners) {
      const Life* const owner = cascade_.OfUid(Str(former.reference, "uid"));
      if (!lost_.contains(owner) || !owner->deletion || owner->deletion->revision > former.until)
        continue;
      // An earlier undo has given the reference back, and somebody has removed it again.
      const auto supersedes = [&](const Life::FormerOwner& other) {
        return other.until > former.until &&
               At(other.reference, "kind") == At(former.reference, "kind") &&
               At(other.reference, "name") == At(former.reference, "name");
      };
      if (std::ranges::any_of(life.former_owners, supersedes)) continue;
      const auto is_namesake = [&](const nlohmann::json& each) {
        return (At(each, "kind") == At(former.reference, "kind") &&
                At(each, "name") == At(former.reference, "name")) ||
               (Bool(each, "controller") && Bool(former.reference, "controller"));
      };
      if (!version->problem.ok() ||
          std::ranges::any_of(Array(version->outline(), "metadata.ownerReferences"), is_namesake))
        continue;
      nlohmann::json adopted = version->object.Unpack();
      adopted["metadata"]["ownerReferences"].push_back(former.reference);
      version = version->With(adopted);
    }
    return version;
  }

  const UndoRequest& request_;
  const UndoScope& scope_;
  const Cascade& cascade_;
  const bool has_window_;
  std::set<const Life*> lost_;
  std::map<std::string_view, const Life*> restored_;  // by key: lost, or withheld
  std::set<std::string_view> renewed_releases_;
};

// The revision of the first write that the choice reverses; INT64_MAX if there is none.
int64_t FirstReversed(const UndoRequest& request, const Cascade& cascade,
                      const UndoChoice& choice) {
  if (!choice.why_left.empty()) return INT64_MAX;
  const Life& life = *choice.life;
  if (choice.is_unwanted) return life.creation->revision;
  int64_t first =
      request.overwrites && !life.edits.empty() ? life.edits.front().revision : INT64_MAX;
  for (const Life* each : {&life, &cascade.Origin(life)}) {
    if (choice.is_lost && each->deletion) first = std::min(first, each->deletion->revision);
  }
  return first;
}

absl::Status MayBeOlderThanWindow(const UndoRequest& request, int64_t revision) {
  return base::Obstacle(
      StrCat("cannot tell which changes up to revision ", revision, " came before --since"),
      StrCat(
          "To leave them out, run: ", request.Again({"--since"}, StrCat("--since ", revision + 1)),
          "\nTo include some, give --since a revision that `pintle history` shows."));
}

}  // namespace

absl::StatusOr<std::vector<UndoChoice>> UndoPlanner::Plan(const UndoScope& scope) {
  const Cascade cascade(*scope.lives, request_.selection.keys);
  VersionChooser chooser(request_, scope, cascade);
  std::vector<UndoChoice> choices = chooser.Run();
  has_choices_ |= !choices.empty();
  has_left_out_ |= !scope.left_out.empty();
  narrowing_.Apply(cascade, choices);
  chooser.LeaveUnsafeChoices(choices);
  for (const UndoChoice& each : choices) {
    PINTLE_CHECK(each.version != nullptr, "every choice has a version");
    PINTLE_CHECK(!each.is_unwanted || (!each.is_lost && each.life->creation->is_selected),
                 "only what the selection has created is deleted");
    PINTLE_CHECK(!each.is_unwanted || request_.deletes_created || !each.why_left.empty(),
                 "nothing is deleted without --delete-created");
    if (FirstReversed(request_, cascade, each) <= scope.selector.latest_start)
      return MayBeOlderThanWindow(request_, scope.selector.latest_start);
  }
  return choices;
}

absl::Status UndoPlanner::CheckMatched(std::vector<std::string>& warnings) const {
  if (has_choices_) return narrowing_.CheckAllMatched(warnings);
  if (has_left_out_) return absl::OkStatus();
  if (!request_.selection.targets.empty() && request_.target().is_namespace() &&
      request_.target().is_single()) {
    warnings.push_back("For the changes inside it, run: " +
                       request_.Again({"object", "--namespace"},
                                      "-n " + base::ShellWord(request_.target().name())));
  }
  warnings.push_back("To see what has changed, run: " + request_.HistoryCommand());
  return base::WithAdvice(absl::NotFoundError("found no deletion or edit that matches"),
                          object::Join(warnings, "\n"));
}

}  // namespace pintle::server::undo
