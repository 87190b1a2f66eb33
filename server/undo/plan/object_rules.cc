#include "server/undo/plan/object_rules.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "object/dotted_path.h"
#include "object/model/kinds/resource.h"
#include "object/text.h"
#include "server/activity/printable.h"

namespace pintle::server::undo {
namespace {

std::string LabelValueOf(const nlohmann::json& object, const char* name) {
  const nlohmann::json& labels = At(object, "metadata.labels");
  return labels.contains(name) ? std::string(Str(labels[name], "")) : "";
}

bool IsMadeByController(const nlohmann::json& object) {
  const std::string_view controller = Str(ControllerReferenceOf(object), "kind");
  if (IsAnyKind(object, {"Pod", "ControllerRevision"})) return !controller.empty();
  if (IsKind(object, "ReplicaSet")) return controller == "Deployment";
  if (IsKind(object, "ConfigMap")) return Str(object, "metadata.name") == "kube-root-ca.crt";
  if (IsKind(object, "APIService"))
    return !LabelValueOf(object, "kube-aggregator.kubernetes.io/automanaged").empty();
  // It would take the cluster IP from its own Service.
  if (IsKind(object, "IPAddress"))
    return LabelValueOf(object, "ipaddress.kubernetes.io/managed-by") == "ipallocator.k8s.io";
  if (IsKind(object, "Endpoints"))
    return !LabelValueOf(object, "endpoints.kubernetes.io/managed-by").empty();
  return IsKind(object, "EndpointSlice") &&
         LabelValueOf(object, "endpointslice.kubernetes.io/managed-by")
             .ends_with("controller.k8s.io");
}

// An empty map goes too, as in a stored object.
void EraseMembers(nlohmann::json& object, std::string_view path,
                  std::initializer_list<const char*> names) {
  nlohmann::json* parent = nullptr;
  nlohmann::json* value = &object;
  const std::vector<std::string> steps = absl::StrSplit(std::string(path), '.');
  for (const std::string& step : steps) {
    if (!value->is_object() || !value->contains(step)) return;
    parent = std::exchange(value, &(*value)[step]);
  }
  if (!value->is_object()) return;
  for (const char* name : names) value->erase(name);
  if (value->empty() && parent != nullptr) parent->erase(steps.back());
}

// The API server adds these keys to the selector, and rejects a pod that has them in both places.
void SeparateLabelKeys(nlohmann::json& value) {
  if (!value.is_structured()) return;
  for (nlohmann::json& child : value) SeparateLabelKeys(child);
  if (Array(value, "labelSelector.matchExpressions").empty()) return;
  nlohmann::json kept = nlohmann::json::array();
  for (const nlohmann::json& expression : Array(value, "labelSelector.matchExpressions")) {
    const auto has_key = [&](const char* list) {
      return std::ranges::count(Array(value, list), At(expression, "key")) > 0;
    };
    if (!has_key("matchLabelKeys") && !has_key("mismatchLabelKeys")) kept.push_back(expression);
  }
  value["labelSelector"]["matchExpressions"] = std::move(kept);
}

void ForgetPodAdditions(nlohmann::json& pod) {
  // The scheduler's binding has no field manager.
  const bool is_pinned =
      std::ranges::any_of(Array(pod, "metadata.managedFields"), [](const nlohmann::json& entry) {
        return At(entry, "fieldsV1.f:spec").contains("f:nodeName");
      });
  if (!is_pinned) EraseMembers(pod, "spec", {"nodeName"});
  EraseMembers(pod, "spec", {"ephemeralContainers"});
  if (pod.contains("spec")) SeparateLabelKeys(pod["spec"]);
}

// Templates are decoded with these, but kube-apiserver omits them since 1.34.
void EraseNullTimestamps(nlohmann::json& value) {
  if (!value.is_structured()) return;
  if (value.is_object() && At(value, "creationTimestamp").is_null())
    value.erase("creationTimestamp");
  for (nlohmann::json& child : value) EraseNullTimestamps(child);
}

void ForgetJobUid(nlohmann::json& job) {
  if (Bool(job, "spec.manualSelector")) return;
  EraseMembers(job, "spec", {"selector"});
  for (const char* labels : {"metadata.labels", "spec.template.metadata.labels"})
    EraseMembers(job, labels, {"controller-uid", "batch.kubernetes.io/controller-uid"});
}

}  // namespace

bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past) {
  const nlohmann::json& annotations = At(live, "metadata.annotations");
  return annotations.contains(kUndoPending) &&
         annotations[kUndoPending] == At(past, "metadata.uid");
}

std::string_view ApiGroupOf(const nlohmann::json& object) {
  const std::string_view api_version = Str(object, "apiVersion");
  const size_t slash = api_version.find('/');
  return slash == std::string_view::npos ? "" : api_version.substr(0, slash);
}

std::string_view BuiltInPluralOf(const nlohmann::json& object) {
  const std::string_view api_version = Str(object, "apiVersion");
  const model::Resource* resource = model::FindResourceByKind(
      ApiGroupOf(object), api_version.substr(api_version.find('/') + 1), Str(object, "kind"));
  return resource == nullptr ? std::string_view() : resource->plural;
}

bool IsBuiltInObject(const nlohmann::json& object) { return !BuiltInPluralOf(object).empty(); }

bool IsAnyKind(const nlohmann::json& object, std::initializer_list<std::string_view> kinds) {
  return std::ranges::count(kinds, Str(object, "kind")) > 0 && IsBuiltInObject(object);
}

bool IsKind(const nlohmann::json& object, std::string_view kind) {
  return IsAnyKind(object, {kind});
}

std::string LabelOf(const nlohmann::json& object) {
  return activity::PrintableWhole(StrCat(Str(object, "kind"), "/", Str(object, "metadata.name")));
}

bool IsBeingDeleted(const nlohmann::json& object) {
  return !At(object, "metadata.deletionTimestamp").is_null();
}

bool WasBeingDeletedAllAlong(const nlohmann::json& live, const nlohmann::json& past) {
  return IsBeingDeleted(past) && At(live, "metadata.uid") == At(past, "metadata.uid");
}

bool HasTrueCondition(const nlohmann::json& object, std::string_view type) {
  return std::ranges::any_of(Array(object, "status.conditions"), [&](const nlohmann::json& each) {
    return Str(each, "type") == type && Str(each, "status") == "True";
  });
}

bool HasOwnerWithUid(const nlohmann::json& object, std::string_view uid) {
  return std::ranges::any_of(Array(object, "metadata.ownerReferences"),
                             [&](const nlohmann::json& each) { return Str(each, "uid") == uid; });
}

const nlohmann::json& ControllerReferenceOf(const nlohmann::json& object) {
  static const nlohmann::json kNone;
  for (const nlohmann::json& owner : Array(object, "metadata.ownerReferences")) {
    if (Bool(owner, "controller")) return owner;
  }
  return kNone;
}

int64_t SucceededPodsOf(const nlohmann::json& job) {
  return Int(job, "status.succeeded") +
         std::ssize(Array(job, "status.uncountedTerminatedPods.succeeded"));
}

bool HasFinished(const nlohmann::json& object) {
  // A pod that its deletion has stopped ends in these phases too.
  if (IsKind(object, "Pod")) {
    const std::string_view phase = Str(object, "status.phase");
    return !IsBeingDeleted(object) && (phase == "Succeeded" || phase == "Failed");
  }
  return IsKind(object, "Job") &&
         (HasTrueCondition(object, "Complete") || HasTrueCondition(object, "SuccessCriteriaMet") ||
          HasTrueCondition(object, "Failed") || HasTrueCondition(object, "FailureTarget"));
}

std::string WhySkipped(const nlohmann::json& object) {
  // A claim stays in use after its deletion, for as long as a pod has it.
  if (IsBeingDeleted(object) && !IsKind(object, "PersistentVolumeClaim"))
    return "already being deleted then";
  if (HasFinished(object)) return "finished, and would run again";
  if (IsMadeByController(object)) return "created again by controllers";
  if (IsKind(object, "Lease")) return "acquired again by their holders";
  return "";
}

bool IsClaimOf(const nlohmann::json& object, const nlohmann::json& claim) {
  if (!IsBuiltInObject(object)) return HasOwnerWithUid(claim, Str(object, "metadata.uid"));
  if (At(object, "metadata.namespace") != At(claim, "metadata.namespace")) return false;
  const std::string_view name = Str(claim, "metadata.name");
  return std::ranges::any_of(
      Array(object, "spec.volumeClaimTemplates"), [&](const nlohmann::json& each) {
        return name.substr(0, name.rfind('-')) ==
               StrCat(Str(each, "metadata.name"), "-", Str(object, "metadata.name"));
      });
}

bool MayGenerate(const nlohmann::json& object, const nlohmann::json& data) {
  if (IsClaimOf(object, data)) return true;
  const std::string_view name = Str(data, "metadata.name");
  return !IsBuiltInObject(object) &&
         At(object, "metadata.namespace") == At(data, "metadata.namespace") &&
         (Contains(name, Str(object, "metadata.name")) ||
          Contains(At(object, "spec").dump(), Quoted(name)));
}

bool IsGuard(std::string_view type) {
  // Network plugins, service meshes and policy engines name theirs alike.
  const std::string name = Lower(type.substr(0, type.find('.')));
  return Contains(name, "polic") || Contains(name, "quota") || name == "limitrange" ||
         name.starts_with("peerauthentication") || name.ends_with("webhookconfiguration");
}

bool RulesCover(const nlohmann::json& rules, std::string_view group, std::string_view plural) {
  return std::ranges::any_of(rules, [&](const nlohmann::json& rule) {
    const auto lists = [&](const char* field, std::string_view value) {
      return std::ranges::any_of(Array(rule, field), [&](const nlohmann::json& each) {
        return Str(each, "") == value || Str(each, "").starts_with('*');
      });
    };
    return (lists("operations", "CREATE") || lists("operations", "UPDATE")) &&
           lists("apiGroups", group) && (plural.empty() || lists("resources", plural));
  });
}

bool GrantsAccess(const nlohmann::json& object) {
  const std::string_view kind = Str(object, "kind");
  const std::string_view name = Str(object, "metadata.name");
  if (!IsBuiltInObject(object)) {
    // As Rancher, OpenShift, Gateway API and others name theirs.
    return kind.ends_with("Binding") || kind.ends_with("Role") || kind.ends_with("Token") ||
           kind.ends_with("Grant") || kind.ends_with("User");
  }
  const std::string_view type = kind == "Secret" ? Str(object, "type") : "";
  return ApiGroupOf(object) == "rbac.authorization.k8s.io" || kind == "CertificateSigningRequest" ||
         (kind == "ServiceAccount" && name != "default") ||
         type == "kubernetes.io/service-account-token" || type == "bootstrap.kubernetes.io/token" ||
         (kind == "ConfigMap" && name == "aws-auth" &&
          Str(object, "metadata.namespace") == "kube-system");
}

bool IsBound(const nlohmann::json& object) {
  const auto has = [&](const char* kind, std::string_view field) {
    return !Str(object, field).empty() && IsKind(object, kind);
  };
  return has("PersistentVolumeClaim", "spec.volumeName") ||
         has("PersistentVolume", "spec.claimRef.uid") || has("Pod", "spec.nodeName");
}

bool IsImmutable(const nlohmann::json& object) {
  return IsAnyKind(object, {"Pod", "Job", "PersistentVolume", "PersistentVolumeClaim"});
}

bool IsUntouchedDefaultAccount(const nlohmann::json& object) {
  if (!IsKind(object, "ServiceAccount") || Str(object, "metadata.name") != "default") return false;
  const nlohmann::json bare = ForCreation(object);
  return bare.size() == 3 && At(bare, "metadata").size() == 2;  // the type and the name
}

nlohmann::json ForCreation(nlohmann::json object) {
  if (IsKind(object, "Pod")) ForgetPodAdditions(object);
  EraseMembers(object, "metadata",
               {"deletionTimestamp", "deletionGracePeriodSeconds", "uid", "resourceVersion",
                "generation", "creationTimestamp", "selfLink", "ownerReferences", "managedFields"});
  EraseMembers(object, "metadata.annotations", {kUndoPending});
  if (!IsKind(object, "ReplicaSet"))
    EraseMembers(object, "metadata.annotations",
                 {"deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"});
  object.erase("status");
  if (object.contains("spec") && IsBuiltInObject(object)) EraseNullTimestamps(object["spec"]);
  // A default that an older kube-apiserver lacks.
  if (IsKind(object, "StatefulSet") &&
      At(object, "spec.updateStrategy.rollingUpdate.maxUnavailable") == 1)
    object["spec"]["updateStrategy"]["rollingUpdate"].erase("maxUnavailable");
  if (IsKind(object, "Job")) ForgetJobUid(object);
  if (IsKind(object, "PersistentVolume"))
    EraseMembers(object, "spec.claimRef", {"uid", "resourceVersion"});
  if (IsKind(object, "PersistentVolumeClaim")) {
    // With these, the claim would count as lost while its volume still names the old UID.
    EraseMembers(object, "metadata.annotations",
                 {"pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
                  "volume.kubernetes.io/selected-node", "volume.kubernetes.io/storage-provisioner",
                  "volume.beta.kubernetes.io/storage-provisioner"});
  }
  if (IsKind(object, "Secret") && Str(object, "type") == "kubernetes.io/service-account-token") {
    EraseMembers(object, "data", {"token", "ca.crt", "namespace"});
    EraseMembers(object, "metadata.annotations", {"kubernetes.io/service-account.uid"});
  }
  return object;
}

nlohmann::json CustomStatusOf(const nlohmann::json& object) {
  return IsBuiltInObject(object) ? nlohmann::json() : At(object, "status");
}

bool ReleaseClusterIps(nlohmann::json& service) {
  const std::string_view address = Str(service, "spec.clusterIP");
  if (address.empty() || address == "None") return false;
  EraseMembers(service, "spec", {"clusterIP", "clusterIPs"});
  return true;
}

bool ReleaseNodePort(nlohmann::json& service, const std::string& error) {
  const nlohmann::json before = service;
  if (absl::StrContains(absl::AsciiStrToLower(error), "healthcheck"))
    EraseMembers(service, "spec", {"healthCheckNodePort"});
  const nlohmann::json& ports = Array(before, "spec.ports");
  for (size_t i = 0; i < ports.size(); ++i) {
    if (!absl::StrContains(error, absl::StrCat("spec.ports[", i, "].nodePort"))) continue;
    // kube-apiserver would take the number from the same port of another protocol.
    for (nlohmann::json& port : service["spec"]["ports"]) {
      if (port.is_object() && At(port, "nodePort") == At(ports[i], "nodePort"))
        port.erase("nodePort");
    }
  }
  return service != before;
}

}  // namespace pintle::server::undo
