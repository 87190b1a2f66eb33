#include "client/controllers/simulated/volume_binding.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "client/controllers/framework/finalizers.h"
#include "client/controllers/simulated/simulated_objects.h"
#include "object/json_selectors.h"
#include "object/quantity.h"

namespace pintle::client::controllers {
namespace {

constexpr char kBindCompleted[] = "pv.kubernetes.io/bind-completed";
constexpr char kBoundByController[] = "pv.kubernetes.io/bound-by-controller";
constexpr char kProvisionedBy[] = "pv.kubernetes.io/provisioned-by";
constexpr char kClaimProtection[] = "kubernetes.io/pvc-protection";
constexpr char kVolumeProtection[] = "kubernetes.io/pv-protection";
constexpr char kRequestedStorage[] = "spec.resources.requests.storage";
constexpr char kVolumeCapacity[] = "spec.capacity.storage";

Plan PlanOf(Action action) {
  Plan plan;
  plan.actions.push_back(std::move(action));
  return plan;
}

// A merge patch that fails if the object has changed.
Action PatchUnchanged(const ResourceType& type, const Json& object, Json patch) {
  const std::string_view subresource = patch.contains("status") ? "status" : "";
  patch["metadata"]["resourceVersion"] = Str(object, "metadata.resourceVersion");
  return {.request = PatchObject(type, Namespace(object), Name(object), PatchType::kMerge,
                                 std::move(patch), subresource),
          .tolerated = {404}};
}

Action PhasePatch(const ResourceType& type, const Json& object, const char* phase) {
  return PatchUnchanged(type, object, {{"status", {{"phase", phase}}}});
}

Plan EnsureVolumePhase(const Json& volume, const char* phase) {
  if (Str(volume, "status.phase") == phase) return {};
  return PlanOf(PhasePatch(PersistentVolumes(), volume, phase));
}

// Caches lag, so only the server can say that an object is gone. An empty `uid` matches any.
Plan IfGone(ApiRequest get, std::string_view uid, Action action) {
  return PlanOf({.request = std::move(get),
                 .tolerated = {404},
                 .follow_up = [uid = std::string(uid), action = std::move(action)](
                                  const ApiReply& reply) -> std::optional<Action> {
                   const bool replaced = reply.ok() && !uid.empty() && Uid(reply.body) != uid;
                   if (reply.NotFound() || replaced) return action;
                   return std::nullopt;
                 }});
}

Quantity StorageAt(const Json& object, const char* path) {
  return Quantity::Parse(Str(object, path)).value_or(Quantity());
}

std::string_view VolumeModeOf(const Json& object) {
  const std::string_view mode = Str(object, "spec.volumeMode");
  return mode.empty() ? "Filesystem" : mode;
}

bool IsReservedFor(const Json& volume, const Json& claim) {
  return Str(volume, "spec.claimRef.uid") == Uid(claim);
}

// A claimRef without a UID is a user's choice of volume for a claim of that name.
bool CanBeReservedFor(const Json& volume, const Json& claim) {
  const Json& reference = At(volume, "spec.claimRef");
  if (Deleting(volume) || !Str(reference, "uid").empty() ||
      VolumeModeOf(volume) != VolumeModeOf(claim) ||
      StorageAt(volume, kVolumeCapacity) < StorageAt(claim, kRequestedStorage))
    return false;
  const Json& offered = Array(volume, "spec.accessModes");
  for (const Json& mode : Array(claim, "spec.accessModes")) {
    if (std::find(offered.begin(), offered.end(), mode) == offered.end()) return false;
  }
  if (!reference.is_null())
    return Str(reference, "namespace") == Namespace(claim) && Str(reference, "name") == Name(claim);
  const bool chosen = !Str(claim, "spec.volumeName").empty();
  return Str(volume, "spec.storageClassName") == Str(claim, "spec.storageClassName") &&
         (chosen || SelectorMatches(At(claim, "spec.selector"), At(volume, "metadata.labels")));
}

// One that names the claim, or else the smallest. Null: none fits.
ObjectPtr BestVolume(const ClaimView& view) {
  const auto rank = [](const Json& volume) {
    return std::pair(At(volume, "spec.claimRef").is_null(), StorageAt(volume, kVolumeCapacity));
  };
  ObjectPtr best;
  for (const ObjectPtr& volume : view.volumes) {
    if (CanBeReservedFor(*volume, *view.claim) && (best == nullptr || rank(*volume) < rank(*best)))
      best = volume;
  }
  return best;
}

Json ClaimReference(const Json& claim) {
  return {{"apiVersion", "v1"},
          {"kind", "PersistentVolumeClaim"},
          {"namespace", Namespace(claim)},
          {"name", Name(claim)},
          {"uid", Uid(claim)}};
}

Plan ReserveVolume(const Json& volume, const Json& claim) {
  Json patch = {{"spec", {{"claimRef", ClaimReference(claim)}}}};
  if (At(volume, "spec.claimRef").is_null())
    patch["metadata"]["annotations"][kBoundByController] = "yes";
  return PlanOf(PatchUnchanged(PersistentVolumes(), volume, std::move(patch)));
}

// These are Kubernetes' ways to ask for an existing volume only.
bool ForbidsProvisioning(const Json& claim, const Json& storage_class) {
  const Json& class_name = At(claim, "spec.storageClassName");
  return (class_name.is_string() && Str(claim, "spec.storageClassName").empty()) ||
         !IsEmptySelector(At(claim, "spec.selector")) ||
         Str(storage_class, "provisioner") == "kubernetes.io/no-provisioner";
}

// The name follows from the claim, so a repeated request creates no second volume.
Plan ProvisionVolume(const ObjectPtr& claim, const Json& storage_class) {
  const std::string name = "pvc-" + std::string(Uid(*claim));
  const std::string_view policy = Str(storage_class, "reclaimPolicy");
  Json volume = {{"metadata",
                  {{"name", name},
                   {"annotations",
                    {{kProvisionedBy, kSimulatedProvisioner}, {kSimulatedAnnotation, "true"}}}}},
                 {"spec",
                  {{"accessModes", Array(*claim, "spec.accessModes")},
                   {"capacity", {{"storage", At(*claim, kRequestedStorage)}}},
                   {"claimRef", ClaimReference(*claim)},
                   {"csi", {{"driver", kSimulatedProvisioner}, {"volumeHandle", name}}},
                   {"persistentVolumeReclaimPolicy", policy.empty() ? "Delete" : policy},
                   {"storageClassName", Str(*claim, "spec.storageClassName")},
                   {"volumeMode", VolumeModeOf(*claim)}}}};
  return PlanOf(
      {.request = CreateObject(PersistentVolumes(), std::move(volume)),
       .tolerated = {409},
       .on_success = EventNote{PersistentVolumeClaims(), claim, false, "ProvisioningSucceeded",
                               "Provisioned volume " + name + " (simulated)"},
       .on_failure = EventNote{PersistentVolumeClaims(), claim, true, "ProvisioningFailed",
                               "Failed to provision a volume: "}});
}

// The volume is reserved for the claim.
Plan CompleteBinding(const Json& claim, const Json& volume) {
  if (Str(claim, "spec.volumeName").empty() || Annotation(claim, kBindCompleted).empty()) {
    Json annotations = {{kBindCompleted, "yes"}};
    if (Str(claim, "spec.volumeName").empty()) annotations[kBoundByController] = "yes";
    return PlanOf(PatchUnchanged(PersistentVolumeClaims(), claim,
                                 {{"metadata", {{"annotations", std::move(annotations)}}},
                                  {"spec", {{"volumeName", Name(volume)}}}}));
  }
  const bool simulated = IsSimulatedVolume(volume);
  if (simulated && StorageAt(volume, kVolumeCapacity) < StorageAt(claim, kRequestedStorage)) {
    return PlanOf(
        PatchUnchanged(PersistentVolumes(), volume,
                       {{"spec", {{"capacity", {{"storage", At(claim, kRequestedStorage)}}}}}}));
  }
  const bool resized = simulated && At(claim, "status.capacity") != At(volume, "spec.capacity");
  if (Str(claim, "status.phase") == "Bound" && !resized) return {};
  return PlanOf(PatchUnchanged(PersistentVolumeClaims(), claim,
                               {{"status",
                                 {{"phase", "Bound"},
                                  {"accessModes", Array(volume, "spec.accessModes")},
                                  {"capacity", At(volume, "spec.capacity")}}}}));
}

Plan DeleteSimulatedVolume(const Json& volume) {
  return PlanOf({.request = DeleteObject(
                     PersistentVolumes(), "", Name(volume),
                     {.resource_version = std::string(Str(volume, "metadata.resourceVersion"))}),
                 .tolerated = {404}});
}

// Two binders reserved different volumes for one claim, and this one lost.
Plan WithdrawReservation(const Json& volume) {
  if (IsSimulatedVolume(volume) && Annotation(volume, kBoundByController).empty())
    return DeleteSimulatedVolume(volume);
  const bool chosen_by_user = Annotation(volume, kBoundByController).empty();
  return PlanOf(
      PatchUnchanged(PersistentVolumes(), volume,
                     {{"metadata", {{"annotations", {{kBoundByController, nullptr}}}}},
                      {"spec", {{"claimRef", chosen_by_user ? Json{{"uid", nullptr}} : Json()}}}}));
}

}  // namespace

bool IsSimulatedVolume(const Json& volume) {
  return Str(volume, "spec.csi.driver") == kSimulatedProvisioner;
}

Plan ReconcileClaim(const ClaimView& view) {
  const Json& claim = *view.claim;
  if (Deleting(claim)) {
    const bool mounted = std::ranges::any_of(
        view.pods, [](const ObjectPtr& pod) { return !Str(*pod, "spec.nodeName").empty(); });
    return mounted ? Plan() : RemoveFinalizer(PersistentVolumeClaims(), claim, kClaimProtection);
  }
  const Json storage_class = view.storage_class == nullptr ? Json() : *view.storage_class;
  if (Annotation(storage_class, kSimulatedAnnotation) == "false") return {};
  for (const ObjectPtr& volume : view.volumes) {
    if (IsReservedFor(*volume, claim)) return CompleteBinding(claim, *volume);
  }
  const std::string_view volume_name = Str(claim, "spec.volumeName");
  if (Str(claim, "status.phase") == "Bound" && view.volumes.empty() && !volume_name.empty()) {
    return IfGone(GetObject(PersistentVolumes(), "", volume_name), "",
                  PhasePatch(PersistentVolumeClaims(), claim, "Lost"));
  }
  const ObjectPtr best = BestVolume(view);
  const bool chosen =
      !volume_name.empty() || (best != nullptr && !At(*best, "spec.claimRef").is_null());
  const bool waits = Str(storage_class, "volumeBindingMode") == "WaitForFirstConsumer";
  if (waits && !chosen && view.pods.empty()) return {};
  if (best != nullptr) return ReserveVolume(*best, claim);
  if (chosen || !view.may_provision || ForbidsProvisioning(claim, storage_class)) return {};
  return ProvisionVolume(view.claim, storage_class);
}

Plan ReconcileVolume(const ObjectPtr& volume, const ObjectPtr& claim) {
  const Json& reference = At(*volume, "spec.claimRef");
  const std::string_view phase = Str(*volume, "status.phase");
  if (claim != nullptr && IsReservedFor(*volume, *claim)) {
    const std::string_view bound_to = Str(*claim, "spec.volumeName");
    if (bound_to == Name(*volume)) return EnsureVolumePhase(*volume, "Bound");
    if (bound_to.empty()) return {};
    if (!Deleting(*volume)) return WithdrawReservation(*volume);
  }
  if (Deleting(*volume) && phase != "Bound")
    return RemoveFinalizer(PersistentVolumes(), *volume, kVolumeProtection);
  if (Str(reference, "uid").empty()) return EnsureVolumePhase(*volume, "Available");
  if (phase != "Released" && phase != "Failed") {
    return IfGone(
        GetObject(PersistentVolumeClaims(), Str(reference, "namespace"), Str(reference, "name")),
        Str(reference, "uid"), PhasePatch(PersistentVolumes(), *volume, "Released"));
  }
  const bool deletes = Str(*volume, "spec.persistentVolumeReclaimPolicy") == "Delete";
  return deletes && IsSimulatedVolume(*volume) ? DeleteSimulatedVolume(*volume) : Plan();
}

}  // namespace pintle::client::controllers
