#include "server/undo/apply/object_order.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "object/dotted_path.h"
#include "object/json_selectors.h"
#include "object/text.h"
#include "server/undo/apply/backends.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

UndoStage StageOfCustomKind(const nlohmann::json& object) {
  const std::string_view kind = Str(object, "kind");
  return IsGuard(kind) || kind.ends_with("Class") || kind.ends_with("Authentication") ||
                 ApiGroupOf(object).ends_with("gatekeeper.sh")
             ? UndoStage::kCustomPolicy
             : UndoStage::kCustom;
}

UndoStage StageOfKind(const PackedObject& packed) {
  const nlohmann::json& object = packed.outline();
  if (!IsBuiltInObject(object)) return StageOfCustomKind(object);
  const std::string_view kind = Str(object, "kind");
  if (kind == "CustomResourceDefinition" || kind == "APIService") return UndoStage::kDefinition;
  if (kind.ends_with("AdmissionPolicy")) return UndoStage::kPolicy;
  if (ApiGroupOf(object) == "admissionregistration.k8s.io") return UndoStage::kAdmission;
  if (kind == "Namespace") return UndoStage::kNamespace;
  if (kind.ends_with("Class") ||
      IsAnyKind(object, {"CSIDriver", "ServiceCIDR", "PriorityLevelConfiguration"}))
    return UndoStage::kClass;
  if (IsAnyKind(object, {"LimitRange", "ResourceQuota", "NetworkPolicy", "PodDisruptionBudget",
                         "FlowSchema"}))
    return UndoStage::kLimit;
  if (kind == "ServiceAccount" || kind.ends_with("Role")) return UndoStage::kAccountOrRole;
  if (kind.ends_with("RoleBinding")) return UndoStage::kRoleBinding;
  if (kind == "PersistentVolume") return UndoStage::kVolume;
  if (IsAnyKind(object, {"Secret", "ConfigMap", "PersistentVolumeClaim"})) return UndoStage::kData;
  if (kind == "ReplicaSet") return UndoStage::kReplicaSet;
  const bool runs_pods =
      kind == "Pod" || kind == "CronJob" || !At(packed.Unpack(), "spec.template").is_null();
  return runs_pods ? UndoStage::kWorkload : UndoStage::kOther;
}

bool IsParameterOf(const nlohmann::json& policy, const nlohmann::json& binding,
                   const PackedObject& candidate) {
  const nlohmann::json& object = candidate.outline();
  const nlohmann::json& kind = At(policy, "spec.paramKind");
  const nlohmann::json& reference = At(binding, "spec.paramRef");
  if (At(kind, "kind") != At(object, "kind") || ApiGroupOf(kind) != ApiGroupOf(object))
    return false;
  const std::string_view name_space = Str(reference, "namespace");
  return (name_space.empty() || name_space == Str(object, "metadata.namespace")) &&
         (At(reference, "name") == At(object, "metadata.name") ||
          MatchesLabelSelector(At(reference, "selector"),
                               At(candidate.Unpack(), "metadata.labels")));
}

// Those that exist, as far as the user may see, and those that will.
std::vector<nlohmann::json> AdmissionObjects(const std::string& kind, const ObjectPlan& plan,
                                             LiveApi& api) {
  std::vector<nlohmann::json> all = api.List({"admissionregistration.k8s.io/v1", kind, "", ""})
                                        .value_or(std::vector<nlohmann::json>());
  for (const PlannedObject& each : plan.objects) {
    if (each.needs_write() && each.should_exist() && IsKind(each.outline(), kind))
      all.push_back(each.past.Unpack());
  }
  return all;
}

void MoveParametersFirst(const std::string& policy_kind, ObjectPlan& plan, LiveApi& api) {
  const std::vector<nlohmann::json> bindings = AdmissionObjects(policy_kind + "Binding", plan, api);
  if (bindings.empty()) return;
  for (const nlohmann::json& policy : AdmissionObjects(policy_kind, plan, api)) {
    for (const nlohmann::json& binding : bindings) {
      if (At(binding, "spec.policyName") != At(policy, "metadata.name")) continue;
      for (PlannedObject& each : plan.objects) {
        if (!each.should_exist() || !IsParameterOf(policy, binding, each.past)) continue;
        each.stage = std::min(each.stage, UndoStage::kParameter);
        if (PlannedObject* home =
                plan.Find("Namespace", "", Str(each.outline(), "metadata.namespace")))
          home->stage = UndoStage::kParameterNamespace;
      }
    }
  }
}

using OwnerDepths = std::map<const PlannedObject*, int>;

// Its longest chain of planned owners. The early entry ends a cycle.
int OwnerDepth(const PlannedObject& planned, const ObjectPlan& plan, OwnerDepths& depths) {
  const auto [entry, is_new] = depths.emplace(&planned, 0);
  if (!is_new) return entry->second;
  for (const nlohmann::json& reference : Array(planned.outline(), "metadata.ownerReferences")) {
    if (const PlannedObject* owner = plan.OwnerOf(reference))
      entry->second = std::max(entry->second, 1 + OwnerDepth(*owner, plan, depths));
  }
  return entry->second;
}

}  // namespace

void OrderObjects(ObjectPlan& plan, LiveApi& api) {
  OwnerDepths depths;
  for (PlannedObject& each : plan.objects) {
    each.depth = OwnerDepth(each, plan, depths);
    const nlohmann::json& object = each.outline();
    each.stage = each.action == UndoAction::kDelete || each.action == UndoAction::kLeave
                     ? UndoStage::kDeletion
                     : StageOfKind(each.past);
    const bool has_backend = IsAnyKind(
        object, {"APIService", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"});
    if (!has_backend || !each.needs_write() || !each.should_exist() ||
        !MayBlockPlan(each.past.Unpack(), plan, api))
      continue;
    each.stage =
        IsKind(object, "APIService") ? UndoStage::kLateApiService : UndoStage::kLateWebhook;
    each.AddNote("last, as its backend may not be ready");
    if (each.stage == UndoStage::kLateWebhook) each.AddNote("the others return without it");
  }
  MoveParametersFirst("ValidatingAdmissionPolicy", plan, api);
  MoveParametersFirst("MutatingAdmissionPolicy", plan, api);
  plan.objects.sort([](const PlannedObject& a, const PlannedObject& b) {
    return std::pair(a.stage, a.depth) < std::pair(b.stage, b.depth);
  });
}

}  // namespace pintle::server::undo
