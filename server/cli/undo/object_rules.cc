#include "server/cli/undo/object_rules.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "object/dotted_path.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::cli {
namespace {

bool IsBuiltInObject(const nlohmann::json& object) {
  const std::string_view api_version = Str(object, "apiVersion");
  const size_t slash = api_version.find('/');
  return kube::FindResourceByKind(
             slash == std::string_view::npos ? "" : api_version.substr(0, slash),
             api_version.substr(slash + 1), Str(object, "kind")) != nullptr;
}

bool IsAnyKind(const nlohmann::json& object, std::initializer_list<std::string_view> kinds) {
  return std::ranges::count(kinds, Str(object, "kind")) > 0 && IsBuiltInObject(object);
}

std::string_view ControllerKindOf(const nlohmann::json& object) {
  for (const nlohmann::json& owner : Array(object, "metadata.ownerReferences")) {
    if (Bool(owner, "controller")) return Str(owner, "kind");
  }
  return "";
}

std::string LabelValueOf(const nlohmann::json& object, const char* name) {
  const nlohmann::json& labels = At(object, "metadata.labels");
  return labels.contains(name) ? std::string(Str(labels[name], "")) : "";
}

bool HasFinished(const nlohmann::json& object) {
  if (IsKind(object, "Pod"))
    return Str(object, "status.phase") == "Succeeded" || Str(object, "status.phase") == "Failed";
  return IsKind(object, "Job") &&
         std::ranges::any_of(Array(object, "status.conditions"), [](const nlohmann::json& each) {
           return (Str(each, "type") == "Complete" || Str(each, "type") == "Failed") &&
                  Str(each, "status") == "True";
         });
}

bool IsMadeByController(const nlohmann::json& object) {
  const std::string_view controller = ControllerKindOf(object);
  if (IsAnyKind(object, {"Pod", "ControllerRevision"})) return !controller.empty();
  if (IsKind(object, "ReplicaSet")) return controller == "Deployment";
  if (IsKind(object, "ConfigMap")) return Str(object, "metadata.name") == "kube-root-ca.crt";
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

void ForgetJobUid(nlohmann::json& job) {
  if (Bool(job, "spec.manualSelector")) return;
  EraseMembers(job, "spec", {"selector"});
  for (const char* labels : {"metadata.labels", "spec.template.metadata.labels"})
    EraseMembers(job, labels, {"controller-uid", "batch.kubernetes.io/controller-uid"});
}

}  // namespace

bool IsKind(const nlohmann::json& object, std::string_view kind) {
  return IsAnyKind(object, {kind});
}

std::string LabelOf(const nlohmann::json& object) {
  return std::string(Str(object, "kind")).append("/").append(Str(object, "metadata.name"));
}

std::string WhySkipped(const nlohmann::json& object) {
  // A claim stays in use after its deletion, for as long as a pod has it.
  if (!At(object, "metadata.deletionTimestamp").is_null() &&
      !IsKind(object, "PersistentVolumeClaim"))
    return "already being deleted then";
  if (HasFinished(object)) return "finished, and would run again";
  if (IsMadeByController(object)) return "created again by controllers";
  if (IsKind(object, "Lease")) return "acquired again by their holders";
  return "";
}

int RankOf(const nlohmann::json& object) {
  // A LimitRange comes before the pods that need its defaults. A quota would reject objects until
  // its usage is counted.
  constexpr std::array<std::string_view, 12> kFirst = {"CustomResourceDefinition",
                                                       "Namespace",
                                                       "ServiceAccount",
                                                       "Role",
                                                       "RoleBinding",
                                                       "Secret",
                                                       "ConfigMap",
                                                       "NetworkPolicy",
                                                       "PersistentVolume",
                                                       "PersistentVolumeClaim",
                                                       "Service",
                                                       "LimitRange"};
  constexpr int kOthers = kFirst.size();
  if (!IsBuiltInObject(object)) return kOthers;
  if (IsKind(object, "ResourceQuota")) return kOthers + 1;
  return static_cast<int>(std::ranges::find(kFirst, Str(object, "kind")) - kFirst.begin());
}

bool PrecedesOwner(const nlohmann::json& object) {
  return IsAnyKind(object, {"Secret", "ConfigMap", "PersistentVolume", "PersistentVolumeClaim"});
}

bool NeedsData(const nlohmann::json& object) {
  return IsKind(object, "StatefulSet") || !IsBuiltInObject(object);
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
  EraseMembers(object, "metadata.annotations",
               {"deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation"});
  object.erase("status");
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

void CopyCustomStatus(const nlohmann::json& from, nlohmann::json& to) {
  if (!IsBuiltInObject(from) && from.contains("status")) to["status"] = from["status"];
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

}  // namespace pintle::server::cli
