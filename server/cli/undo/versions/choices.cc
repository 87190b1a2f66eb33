#include "server/cli/undo/versions/choices.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/advice.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/undo/object_rules.h"
#include "server/cli/undo/versions/mistake.h"
#include "server/cli/undo/versions/narrowing.h"

namespace pintle::server::cli {
namespace {

std::string DoneBy(std::string_view what, const Life::Write& write) {
  return StrCat(what, " by ",
                write.author.empty() ? "an unknown author" : inspect::Printable(write.author),
                " in revision ", write.revision);
}

// Its storage went with it.
bool IsReclaimedVolume(const nlohmann::json& object) {
  return IsKind(object, "PersistentVolume") && Str(object, "status.phase") == "Released" &&
         Str(object, "spec.persistentVolumeReclaimPolicy") == "Delete";
}

class VersionChooser {
 public:
  VersionChooser(const UndoRequest& request, const UndoScope& scope, const Cascade& cascade)
      : request_(request),
        scope_(scope),
        cascade_(cascade),
        mistake_(request, scope, cascade),
        has_window_(request.selection.since.has_value()) {}

  std::vector<UndoChoice> Run() {
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      if (const Life* const life = LostLife(lives)) lost_[key] = life;
    }
    std::vector<UndoChoice> all;
    for (const auto& [key, lives] : scope_.lives->by_key()) {
      const auto lost = lost_.find(key);
      UndoChoice choice = lost != lost_.end() ? ForLost(*lost->second) : ForSurvivor(lives);
      if (choice.life == nullptr) choice = ForUnselected(lives);
      if (choice.life == nullptr) continue;
      choice.is_lost = mistake_.HasTaken(*choice.life);
      choice.version = WithFormerOwners(*choice.life, choice.version);
      const bool is_irrelevant = IsReclaimedVolume(choice.life->last->object) ||
                                 (!choice.why_left.empty() && choice.version->IsSkipped());
      if (key == scope_.named_key || !is_irrelevant) all.push_back(std::move(choice));
    }
    // What a restored object needs returns with it.
    archive::KeySet needed;
    for (const UndoChoice& choice : all) {
      if (!choice.why_left.empty()) continue;
      needed.insert(VolumeKeyOf(request_.selection.keys, choice.version->object));
      for (const std::string& key : ContainersOf(request_.selection.keys, choice.life->key))
        needed.insert(key);
    }
    std::erase_if(all, [&](const UndoChoice& choice) {
      return !choice.why_left.empty() && needed.contains(choice.life->key) &&
             scope_.neighbors.contains(choice.life->key);
    });
    return all;
  }

  // One example of each way to get what the plan leaves out.
  std::vector<std::string> Advice(const std::vector<UndoChoice>& all) const {
    std::map<std::string_view, std::string> advice;
    for (const UndoChoice& choice : all) {
      const Life& life = *choice.life;
      const std::vector<Life>& lives = scope_.lives->Of(life.key);
      const auto undo_at = [&](int64_t revision, bool overwrites) {
        return request_.Undo(StrCat(request_.WordsFor(life.key), " --at ", revision,
                                    overwrites ? " --overwrite" : ""));
      };
      if (life.last->IsSkipped() || !choice.version->problem.ok()) continue;
      if (choice.why_left.empty()) {
        if (request_.at && !request_.overwrites && life.deletion && choice.version == life.first &&
            !life.edits.empty() && !life.edits.front().is_automatic && !advice.contains("edits")) {
          advice["edits"] =
              StrCat(LabelOfLife(life), DoneBy(" returns without the edit", life.edits.front()),
                     ". For its last version, run: ", undo_at(life.deletion->revision - 1, true));
        }
        const Life* const earlier = &life == lives.data() ? nullptr : &life - 1;
        if (earlier != nullptr && earlier->deletion && !advice.contains("lives") &&
            mistake_.Includes(*earlier->deletion) && cascade_.Chain(*earlier).size() == 1) {
          advice["lives"] = StrCat(LabelOfLife(life),
                                   " was deleted more than once, and the plan has the latest loss. "
                                   "For the one before, run: ",
                                   undo_at(earlier->deletion->revision - 1, true));
        }
      } else if (!advice.contains("left") && LostContainer(life) == nullptr) {
        advice["left"] = StrCat(LabelOfLife(life), " is left alone. To restore it anyway, run: ",
                                undo_at(choice.revision, lives.back().removed == INT64_MAX));
      }
      if (!life.deletion || choice.why_left.empty()) continue;
      if (life.deletion->mark == WriteMark::kUnknownAuthor && !advice.contains("authors"))
        advice["authors"] = "some authors are unknown. To reverse everyone's changes, run: " +
                            request_.Again({"--by"}, "");
    }
    std::vector<std::string> texts;
    texts.reserve(advice.size());
    for (auto& [topic, text] : advice) texts.push_back(std::move(text));
    return texts;
  }

 private:
  bool IsForeign(const Life::Write& write) const {
    return !write.is_automatic && !mistake_.Includes(write);
  }

  // The one at the start if that is what was asked for, or else the latest.
  const Life* LostLife(const std::vector<Life>& lives) const {
    if (!has_window_ && !lives.front().creation && mistake_.HasTaken(lives.front()))
      return IsWanted(lives.front().key) ? lives.data() : nullptr;
    // Someone else has replaced the loss, so only the edits of the replacement are left to reverse.
    if (const Life& latest = lives.back();
        has_window_ && latest.creation && IsForeign(*latest.creation) &&
        !mistake_.HasTaken(latest) && FirstOfLastEdits(latest) != nullptr)
      return nullptr;
    const auto last = std::find_if(lives.rbegin(), lives.rend(),
                                   [&](const Life& each) { return mistake_.HasTaken(each); });
    return last != lives.rend() && IsWanted(last->key) ? &*last : nullptr;
  }

  bool IsWanted(std::string_view key) const {
    return has_window_ || scope_.members.contains(key) || scope_.neighbors.contains(key);
  }

  // The earliest of the mistake's last edits that no one else's has interrupted.
  const Life::Edit* FirstOfLastEdits(const Life& life) const {
    const Life::Edit* first = nullptr;
    bool is_interrupted = true;
    for (const Life::Edit& edit : life.edits) {
      if (mistake_.Includes(edit) && std::exchange(is_interrupted, false)) first = &edit;
      is_interrupted |= IsForeign(edit);
    }
    return first;
  }

  const Life::Edit* ForeignEditAfter(const Life& life, int64_t revision) const {
    const auto found = std::ranges::find_if(life.edits, [&](const Life::Edit& edit) {
      return edit.revision > revision && IsForeign(edit);
    });
    return found == life.edits.end() ? nullptr : &*found;
  }

  UndoChoice ForLost(const Life& life) const {
    UndoChoice choice{&life, life.last, "",
                      life.deletion ? life.deletion->revision - 1 : scope_.start.revision};
    if (life.key == scope_.named_key) return {&life, life.first};
    const Life::Edit* const edit = request_.overwrites ? FirstOfLastEdits(life) : nullptr;
    if (request_.at && !life.creation && life.first->problem.ok() &&
        !life.last->IsBoundUnlike(*life.first) && ForeignEditAfter(life, 0) == nullptr &&
        (request_.overwrites || !GrantsAccess(life))) {
      choice.version = life.first;
    } else if (edit != nullptr && edit->before->problem.ok() &&
               ForeignEditAfter(life, edit->revision) == nullptr) {
      choice.version = edit->before;
    }
    for (const Life* each : cascade_.Chain(life)) {
      const auto chosen = lost_.find(each->key);
      if (chosen == lost_.end() || !choice.why_left.empty()) continue;
      if (chosen->second != each) return {};  // it went with another life of that name
      choice.why_left = WhyStillDeleted(*each);
    }
    if (choice.why_left.empty() && &life != &scope_.lives->Of(life.key).back())
      choice.why_left = WhyKept(choice);
    if (choice.version->IsSkipped() && cascade_.Chain(life).size() > 1) choice.why_left.clear();
    return choice;
  }

  // The namespace or CRD that it needs, if that is gone and not in the plan.
  const Life* LostContainer(const Life& life) const {
    for (const std::string& key : ContainersOf(request_.selection.keys, life.key)) {
      const std::vector<Life>& lives = scope_.lives->Of(key);
      if (!lives.empty() && lives.back().deletion && !lost_.contains(key)) return &lives.back();
    }
    return nullptr;
  }

  std::string WhyStillDeleted(const Life& life) const {
    const Life* const container = has_window_ ? LostContainer(life) : nullptr;
    if (container != nullptr && container->deletion &&
        !request_.selection.MatchesAuthor(container->deletion->author))
      return DoneBy(LabelOfLife(*container) + " was deleted", *container->deletion);
    const Life& latest = scope_.lives->Of(life.key).back();
    // An empty claim has to be deleted before the old one can return.
    if (&latest == &life || !latest.deletion || IsKind(life.last->object, "PersistentVolumeClaim"))
      return "";
    const std::vector<const Life*> chain = cascade_.Chain(latest);
    const auto is_named = [&](const Life* each) { return each->key == scope_.named_key; };
    if (std::ranges::any_of(chain, is_named) || mistake_.HasTaken(latest)) return "";
    return DoneBy("deleted later", chain.back()->deletion.value_or(*latest.deletion));
  }

  // Why what exists now must not be overwritten.
  std::string WhyKept(const UndoChoice& choice) const {
    const Life& latest = scope_.lives->Of(choice.life->key).back();
    if (latest.deletion || latest.last->HasContentOf(*choice.version) ||
        IsKind(latest.last->object,
               "PersistentVolumeClaim"))  // never overwritten, and has its own advice
      return "";
    if (&latest != choice.life && latest.creation && IsForeign(*latest.creation))
      return DoneBy("created again", *latest.creation);
    const Life::Edit* const edit = ForeignEditAfter(latest, choice.revision);
    return edit == nullptr ? "" : DoneBy("changed later", *edit);
  }

  UndoChoice ForSurvivor(const std::vector<Life>& lives) const {
    const Life& life = has_window_ ? lives.back() : lives.front();
    if (life.key == scope_.named_key) return {&life, life.first};
    const bool takes_state = !scope_.start.is_before_deletion || !scope_.start.has_later_changes ||
                             scope_.named_key.empty();
    const std::optional<Life::Write>& deletion = cascade_.Chain(life).back()->deletion;
    UndoChoice choice;
    if (const Life::Edit* const edit = has_window_ ? FirstOfLastEdits(life) : nullptr) {
      choice = {&life, edit->before, "", edit->revision - 1};
    } else if (takes_state && !deletion && scope_.members.contains(life.key)) {
      choice = {&life, life.first, "", scope_.start.revision};
    }
    if (choice.life == nullptr)
      return !deletion && WithFormerOwners(life, life.last) != life.last
                 ? UndoChoice{&life, life.last}
                 : choice;
    choice.why_left = deletion ? DoneBy("deleted later", *deletion) : WhyKept(choice);
    return choice;
  }

  // An orphan gets its references to the owners that return.
  std::shared_ptr<const LifeVersion> WithFormerOwners(
      const Life& life, std::shared_ptr<const LifeVersion> version) const {
    for (const Life::FormerOwner& former : life.former_owners) {
      const Life* const owner = cascade_.OfUid(Str(former.reference, "uid"));
      if (owner == nullptr || !owner->deletion || owner->deletion->revision > former.until ||
          !mistake_.HasTaken(*owner))
        continue;
      const auto is_namesake = [&](const nlohmann::json& each) {
        return (At(each, "kind") == At(former.reference, "kind") &&
                At(each, "name") == At(former.reference, "name")) ||
               (Bool(each, "controller") && Bool(former.reference, "controller"));
      };
      if (!version->problem.ok() ||
          std::ranges::any_of(Array(version->object, "metadata.ownerReferences"), is_namesake))
        continue;
      auto adopted = std::make_shared<LifeVersion>(*version);
      adopted->object["metadata"]["ownerReferences"].push_back(former.reference);
      version = std::move(adopted);
    }
    return version;
  }

  // What the user may expect in the plan, although it is no part of the mistake.
  UndoChoice ForUnselected(const std::vector<Life>& lives) const {
    const Life& life = has_window_ ? lives.back() : lives.front();
    const Life& origin = *cascade_.Chain(life).back();
    if (origin.deletion && scope_.members.contains(life.key))
      return {&life, life.first, DoneBy("deleted separately", *origin.deletion),
              scope_.start.revision};
    UndoChoice choice;
    for (const Life& each : lives) {
      for (const Life::Edit& edit : each.edits) {
        if (edit.mark == WriteMark::kUnknownAuthor)
          choice = {&each, edit.before, DoneBy("changed", edit), edit.revision - 1};
        if (edit.mark == WriteMark::kSelected && each.deletion && !mistake_.HasTaken(each))
          choice = {&each, edit.before, DoneBy("deleted later", *each.deletion), edit.revision - 1};
      }
      if (each.deletion && each.deletion->mark == WriteMark::kUnknownAuthor)
        choice = {&each, each.last, DoneBy("deleted", *each.deletion), each.deletion->revision - 1};
    }
    if (life.deletion && &origin == &lives.back() && scope_.neighbors.contains(life.key) &&
        mistake_.IsCloseTo(*life.deletion))
      return {&life, life.last, DoneBy("outside the namespace; deleted", *life.deletion),
              life.deletion->revision - 1};
    return choice;
  }

  const UndoRequest& request_;
  const UndoScope& scope_;
  const Cascade& cascade_;
  const Mistake mistake_;
  const bool has_window_;
  std::map<std::string_view, const Life*> lost_;
};

}  // namespace

absl::StatusOr<UndoChoices> ChooseVersions(const UndoRequest& request, const UndoScope& scope) {
  const Cascade cascade(*scope.lives, request.selection.keys);
  VersionChooser chooser(request, scope, cascade);
  UndoChoices choices{chooser.Run(), scope.warnings};
  if (choices.all.empty() && !scope.left_out.empty()) return choices;
  if (choices.all.empty()) {
    if (!request.selection.targets.empty() && request.target().is_namespace() &&
        request.target().is_single()) {
      choices.warnings.push_back(
          "For the changes inside it, run: " +
          request.Again({"object", "--namespace"}, "-n " + ShellWord(request.target().name())));
    }
    choices.warnings.push_back("To see what has changed, run: " + request.History());
    return base::WithAdvice(absl::NotFoundError("found no deletion or edit that matches"),
                            object::Join(choices.warnings, "\n"));
  }
  PINTLE_RETURN_IF_ERROR(Narrow(request, cascade, choices));
  for (std::string& advice : chooser.Advice(choices.all))
    choices.warnings.push_back(std::move(advice));
  return choices;
}

}  // namespace pintle::server::cli
