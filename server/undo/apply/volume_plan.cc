#include "server/undo/apply/volume_plan.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

ObjectReference VolumeNamed(std::string_view name) {
  return {"v1", "PersistentVolume", "", std::string(name)};
}

nlohmann::json RetainPatch() { return {{"spec", {{"persistentVolumeReclaimPolicy", "Retain"}}}}; }

bool IsRetained(const nlohmann::json& volume) { return Str(volume, kReclaimPolicy) == "Retain"; }

bool WasProvisioned(const nlohmann::json& volume) {
  return At(volume, "metadata.annotations").contains("pv.kubernetes.io/provisioned-by");
}

bool GoesWithClaim(const nlohmann::json& volume) {
  return !IsRetained(volume) && !Str(volume, "spec.claimRef.uid").empty();
}

bool IsForClaim(const nlohmann::json& volume, const nlohmann::json& claim) {
  const nlohmann::json& holder = At(volume, "spec.claimRef");
  return holder.is_null() || (At(holder, "name") == At(claim, "metadata.name") &&
                              At(holder, "namespace") == At(claim, "metadata.namespace"));
}

// Empty: it is not.
std::string WhyVolumeIsLost(const nlohmann::json& volume, const nlohmann::json& claim) {
  if (volume.is_null()) return "was deleted";
  if (!IsForClaim(volume, claim)) return "belongs to another claim";
  return IsBeingDeleted(volume) ? "is being deleted" : "";
}

// Returns the warning.
std::string GiveUpVolume(PlannedObject& claim, const std::string& why, const ObjectPlan& plan) {
  const std::string name(Str(claim.adjustments, "spec.volumeName"));
  claim.expects_volume = false;
  claim.is_partial = true;
  if (!claim.is_pinned) claim.adjustments["spec"]["volumeName"] = nullptr;
  claim.AddNote(claim.is_pinned ? "pending, until there is a volume " + name
                                : "without its data, for another volume");
  return StrCat("the data of ", plan.Label(claim.outline()), " cannot return: its volume ", name,
                " ", why);
}

class VolumePlanner {
 public:
  VolumePlanner(ObjectPlan& plan, LiveApi& api) : plan_(plan), api_(api) {}

  void Run() {
    for (PlannedObject& each : plan_.objects) {
      if (each.action == UndoAction::kCreate && IsKind(each.outline(), "PersistentVolumeClaim"))
        PlanClaim(each);
      if (each.action == UndoAction::kKeep && IsKind(each.outline(), "PersistentVolumeClaim"))
        WarnIfRebound(each);
      // The garbage collector may be faster than the adoption.
      if (each.action == UndoAction::kAdopt && IsKind(each.outline(), "PersistentVolumeClaim") &&
          !Array(each.live, "metadata.ownerReferences").empty())
        NoteVolumeOf(each.live, true);
    }
    for (PlannedObject& each : plan_.objects) {
      if (each.action == UndoAction::kCreate && IsKind(each.outline(), "PersistentVolume"))
        PlanVolume(each);
    }
    for (const auto& [name, live] : plan_.namespaces) {
      if (IsBeingDeleted(live)) NoteOtherClaims(name);
    }
  }

 private:
  void PlanClaim(PlannedObject& claim) {
    // It may have been bound after the chosen moment.
    const nlohmann::json past = claim.past.Unpack();
    const nlohmann::json& bound = Str(past, "spec.volumeName").empty() ? claim.live : past;
    const std::string name(Str(bound, "spec.volumeName"));
    if (name.empty()) return;
    claim.adjustments["spec"]["volumeName"] = name;
    claim.expects_volume = true;
    const absl::StatusOr<nlohmann::json> live = api_.Get(VolumeNamed(name));
    if (!live.ok()) {
      claim.AddNote("pending, until an administrator removes spec.claimRef.uid of its volume " +
                    name);
      const nlohmann::json release = {{"op", "remove"}, {"path", "/spec/claimRef/uid"}};
      plan_.warnings.push_back(
          StrCat("cannot tell whether the volume of ", plan_.Label(claim.outline()),
                 " still exists. If the claim stays Pending, an administrator has to run:",
                 "\n  kubectl patch persistentvolume ", base::ShellWord(name), " --type=json -p ",
                 base::ShellWord(nlohmann::json::array({release}).dump())));
      if (!claim.live.is_null())
        plan_.endangered_volumes[name] = {plan_.Label(claim.outline()), ""};
      return;
    }
    const nlohmann::json last = live->is_null() ? LastVersionOf(name) : *live;
    // A claim that named its volume itself must not get somebody else's.
    claim.is_pinned =
        !WasProvisioned(last) &&
        !At(bound, "metadata.annotations").contains("pv.kubernetes.io/bound-by-controller");
    const std::string why = WhyVolumeIsLost(*live, claim.outline());
    if (why.empty()) {
      const bool is_reclaimed = GoesWithClaim(*live) && claim.live.is_null();
      claim.AddNote(
          StrCat("with its volume ", name, is_reclaimed ? ", unless that is reclaimed first" : ""));
      NoteIfEndangered(*live, true);
    } else if (!last.is_null() && IsForClaim(last, claim.outline()) &&
               MayStillHaveStorage(last, *live, claim)) {
      claim.AddNote(StrCat("with its volume ", name, ", if the storage behind that still exists"));
      RestoreVolume(last, *live);
    } else {
      plan_.warnings.push_back(GiveUpVolume(claim, why, plan_));
      SkipVolumeOfLostData(name);
    }
  }

  // `last`: the volume's last version. `live`: null, or it is being deleted.
  bool MayStillHaveStorage(const nlohmann::json& last, const nlohmann::json& live,
                           const PlannedObject& claim) const {
    if (!GoesWithClaim(last)) return true;
    // A volume is not released while its claim exists.
    if (!live.is_null()) return !claim.live.is_null();
    return plan_.StorageOf(Str(last, "metadata.name")) == VolumeStorage::kIntact;
  }

  // If it returned, its claim would be bound to storage that may be gone.
  void SkipVolumeOfLostData(const std::string& name) {
    PlannedObject* const volume = plan_.Find("PersistentVolume", "", name);
    const VolumeStorage storage = plan_.StorageOf(name);
    if (volume == nullptr || volume->action != UndoAction::kCreate ||
        storage == VolumeStorage::kIntact)
      return;
    volume->action = UndoAction::kSkip;
    volume->is_partial |= storage != VolumeStorage::kReclaimed;
    volume->note = storage == VolumeStorage::kReclaimed ? "its storage was reclaimed"
                                                        : "its storage may have been reclaimed";
  }

  void WarnIfRebound(const PlannedObject& claim) {
    const std::string name(Str(claim.past.Unpack(), "spec.volumeName"));
    if (name.empty() || name == Str(claim.live, "spec.volumeName")) return;
    plan_.warnings.push_back(
        StrCat(plan_.Label(claim.outline()), " no longer uses the volume ", name));
    const nlohmann::json volume = api_.Get(VolumeNamed(name)).value_or(nlohmann::json());
    if (!WhyVolumeIsLost(volume, claim.outline()).empty()) return;
    NoteIfEndangered(volume, false);
    plan_.warnings.back() += RebindingAdvice(claim, plan_);
  }

  nlohmann::json LastVersionOf(const std::string& volume) const {
    if (plan_.volumes.contains(volume)) return plan_.volumes.at(volume).Unpack();
    const PlannedObject* planned = plan_.Find("PersistentVolume", "", volume);
    return planned == nullptr ? nlohmann::json() : planned->past.Unpack();
  }

  void RestoreVolume(const nlohmann::json& last, const nlohmann::json& live) {
    const std::string_view name = Str(last, "metadata.name");
    PlannedObject planned{
        {.key = plan_.request.selection.keys.KeyOf({"persistentvolumes", "", name})},
        PackedObject(last)};
    planned.live = live;
    PlannedObject* volume = plan_.Find("PersistentVolume", "", name);
    (volume == nullptr ? plan_.Add(planned) : *volume) = planned;
  }

  // If only the volume was deleted, its claim still has the old UID. Without that in its claimRef,
  // the volume would count as bound to another claim.
  void KeepBindingToLiveClaim(PlannedObject& volume) {
    const nlohmann::json holder = At(volume.last.Unpack(), "spec.claimRef");
    if (!volume.live.is_null() || Str(holder, "uid").empty()) return;
    const nlohmann::json claim =
        api_.GetOutline({"v1", "PersistentVolumeClaim", std::string(Str(holder, "namespace")),
                         std::string(Str(holder, "name"))})
            .value_or(nlohmann::json());
    // A claim that goes would release the volume, and its storage could then be deleted.
    const auto name_space = plan_.namespaces.find(Str(holder, "namespace"));
    if (At(claim, "metadata.uid") == At(holder, "uid") && !IsBeingDeleted(claim) &&
        (name_space == plan_.namespaces.end() || !IsBeingDeleted(name_space->second)))
      volume.adjustments["spec"]["claimRef"] = holder;
  }

  // Its provisioner may have deleted it, so it returns only if it is named.
  bool WasReleasedForDeletion(const PlannedObject& volume) const {
    const auto names = [&](const Target& each) {
      return each.is_single() && each.Matches(volume.key);
    };
    const nlohmann::json last = volume.last.Unpack();
    return volume.live.is_null() && GoesWithClaim(last) &&
           Str(last, "status.phase") == "Released" &&
           std::ranges::none_of(plan_.request.selection.targets, names);
  }

  void PlanVolume(PlannedObject& volume) {
    if (WasReleasedForDeletion(volume)) {
      SkipVolumeOfLostData(std::string(Str(volume.outline(), "metadata.name")));
      if (volume.action == UndoAction::kSkip) return;
    }
    KeepBindingToLiveClaim(volume);
    if (IsRetained(volume.live.is_null() ? volume.last.Unpack() : volume.live)) {
      Set(volume.adjustments, kReclaimPolicy, "Retain");
      return;
    }
    if (volume.live.is_null() && GoesWithClaim(volume.past.Unpack()) &&
        plan_.StorageOf(Str(volume.outline(), "metadata.name")) != VolumeStorage::kIntact) {
      plan_.warnings.push_back(
          LabelOf(volume.outline()) +
          " did not have the reclaim policy Retain, so the storage behind it may be gone");
    }
    if (!GoesWithClaim(volume.live)) return;
    NoteIfEndangered(volume.live, true);
    Set(volume.adjustments, kReclaimPolicy, "Retain");
  }

  void NoteOtherClaims(const std::string& name_space) {
    for (const nlohmann::json& claim : api_.List({"v1", "PersistentVolumeClaim", name_space, ""})
                                           .value_or(std::vector<nlohmann::json>())) {
      NoteVolumeOf(claim, false);
    }
  }

  void NoteVolumeOf(const nlohmann::json& claim, bool is_planned) {
    const std::string name(Str(claim, "spec.volumeName"));
    if (!name.empty() && !plan_.endangered_volumes.contains(name))
      NoteIfEndangered(api_.Get(VolumeNamed(name)).value_or(nlohmann::json()), is_planned);
  }

  void NoteIfEndangered(const nlohmann::json& volume, bool is_planned) {
    if (!GoesWithClaim(volume)) return;
    plan_.endangered_volumes[std::string(Str(volume, "metadata.name"))] = {
        StrCat("PersistentVolumeClaim/", Str(volume, "spec.claimRef.name"), " in ",
               Str(volume, "spec.claimRef.namespace")),
        std::string(Str(volume, kReclaimPolicy)), is_planned};
  }

  ObjectPlan& plan_;
  LiveApi& api_;
};

}  // namespace

void PlanVolumes(ObjectPlan& plan, LiveApi& api) { VolumePlanner(plan, api).Run(); }

std::string RebindingAdvice(const PlannedObject& claim, const ObjectPlan& plan) {
  return ". To get that back, stop its pods, delete the claim and run: " +
         plan.request.Restore(claim.key, claim.revision);
}

std::string AdvisedRetain(const std::string& name, const LiveApi& api) {
  return AdvisedPatch(api, VolumeNamed(name), RetainPatch());
}

absl::Status RetainVolume(const std::string& name, LiveApi& api) {
  return api.MergePatch(VolumeNamed(name), RetainPatch()).status();
}

absl::Status PrepareVolumeOf(PlannedObject& claim, const ObjectPlan& plan, LiveApi& api,
                             Console& console) {
  if (!claim.expects_volume) return absl::OkStatus();
  const ObjectReference reference = VolumeNamed(Str(claim.adjustments, "spec.volumeName"));
  const PlannedObject* planned = plan.Find("PersistentVolume", "", reference.name);
  if (planned != nullptr && planned->action == UndoAction::kCreate) return absl::OkStatus();
  const absl::StatusOr<nlohmann::json> live = api.Get(reference);
  if (absl::IsPermissionDenied(live.status())) return absl::OkStatus();  // as the plan has said
  PINTLE_RETURN_IF_ERROR(live.status());
  const nlohmann::json& volume = *live;
  if (const std::string why = WhyVolumeIsLost(volume, claim.outline()); !why.empty()) {
    console.Warn(GiveUpVolume(claim, why, plan));
    return absl::OkStatus();
  }
  if (Str(volume, "spec.claimRef.uid").empty()) return absl::OkStatus();
  // The volume stays reserved for the claim's name, and the binder then writes the new UID.
  const nlohmann::json patch = {
      {"metadata", {{"resourceVersion", At(volume, "metadata.resourceVersion")}}},
      {"spec", {{"claimRef", {{"uid", nullptr}, {"resourceVersion", nullptr}}}}}};
  return api.MergePatch(reference, patch).status();
}

}  // namespace pintle::server::undo
