#include "object/times.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_addresses.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/pod/pod_row.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kAppArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";

void SetPodStatusDefaults(Json& object) { SyncPodIps(MakeObject(object, "status")); }

void SetPodDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  SetPodSpecDefaults(spec);
  SetPodOnlyDefaults(spec);
  SetPodStatusDefaults(object);
}

// Null: the annotation names none.
Json AppArmorProfileOf(const std::string& annotation) {
  constexpr std::string_view kLocalhost = "localhost/";
  if (annotation == "unconfined") return {{"type", "Unconfined"}};
  if (annotation == "runtime/default") return {{"type", "RuntimeDefault"}};
  if (!annotation.starts_with(kLocalhost) || annotation == kLocalhost) return nullptr;
  return {{"type", "Localhost"}, {"localhostProfile", annotation.substr(kLocalhost.size())}};
}

// The field has replaced the annotation, which older manifests still use.
void CopyAppArmorAnnotations(Json& pod) {
  const Json& annotations = At(pod, {"metadata", "annotations"});
  Json& spec = pod["spec"];
  if (annotations.empty() || StringAt(spec, {"os", "name"}) == "windows") return;
  for (const char* list : {"initContainers", "containers"}) {
    ForEach(spec, list, [&](Json& container) {
      const Json profile = AppArmorProfileOf(
          StringAt(annotations, {kAppArmorAnnotation + StringAt(container, {"name"})}));
      if (profile.is_null() || profile == At(spec, {"securityContext", "appArmorProfile"})) return;
      SetDefault(MakeObject(container, "securityContext"), "appArmorProfile", profile);
    });
  }
}

void PreparePodForCreate(Json& object, absl::Time now) {
  CopyAppArmorAnnotations(object);
  MergeLabelKeys(object);
  SetPodResourceDefaults(object["spec"]);
  object["status"] = {{"phase", "Pending"}, {"qosClass", QosClass(At(object, {"spec"}))}};
  if (At(object, {"spec", "schedulingGates"}).empty()) return;
  object["status"]["conditions"] =
      Json::array({{{"type", "PodScheduled"},
                    {"status", "False"},
                    {"reason", "SchedulingGated"},
                    {"lastTransitionTime", Rfc3339Seconds(now)},
                    {"message", "Scheduling is blocked due to non-empty scheduling gates"}}});
}

Json DefaultedResources(Json spec) {
  SetPodResourceDefaults(spec);
  return At(spec, {"resources"});
}

// For clients that are older than the field, and those that send their manifest again.
void KeepOmittedResources(Json& pod, const Json& old) {
  const Json& before = At(old, {"spec", "resources"});
  if (before.is_null()) return;
  Json& spec = MakeObject(pod, "spec");
  if (!spec.contains("resources") || DefaultedResources(spec) == DefaultedResources(old["spec"]))
    spec["resources"] = before;
}

// An older client omits these. An empty list clears one.
void KeepOmittedStatus(Json& pod, const Json& old, absl::Time /*now*/) {
  for (const char* name : {"qosClass", "resourceClaimStatuses", "extendedResourceClaimStatus",
                           "nodeAllocatableResourceClaimStatuses"}) {
    if (At(pod, {"status", name}).is_array() && At(pod, {"status", name}).empty()) {
      pod["status"].erase(name);
    } else if (const Json& before = At(old, {"status", name}); !before.is_null()) {
      SetDefault(MakeObject(pod, "status"), name, before);
    }
  }
}

// These annotations act like fields of the spec, and are as immutable.
void ValidatePodAnnotationsUpdate(const Json& pod, const Json& old, FieldErrors& errors) {
  const auto forbid = [&](const std::string& key, const std::string& change) {
    const bool is_mirror = key == kMirrorAnnotation;
    if (!is_mirror && !key.starts_with(kAppArmorAnnotation)) return;
    AddForbidden(
        errors, Keyed("metadata.annotations", key),
        "may not " + change + (is_mirror ? " mirror pod annotation" : " AppArmor annotations"));
  };
  const Json& before = At(old, {"metadata", "annotations"});
  const Json& after = At(pod, {"metadata", "annotations"});
  for (const auto& [key, value] : before.items()) {
    if (At(after, {key}) != value) forbid(key, "remove or update");
  }
  for (const auto& [key, value] : after.items()) {
    if (!before.contains(key)) forbid(key, "add");
  }
}

void ValidatePod(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  // Most updates are of the status, and only errors that an update brings with it count.
  const bool same_spec = old != nullptr && spec == At(*old, {"spec"});
  if (!same_spec) ValidatePodSpec(spec, "spec", /*is_template=*/false, errors);
  const Json& mirror = At(object, {"metadata", "annotations", kMirrorAnnotation});
  if (!mirror.is_null() && StringAt(spec, {"nodeName"}).empty()) {
    AddInvalid(errors, Keyed("metadata.annotations", kMirrorAnnotation), mirror,
               "must set spec.nodeName if mirror pod annotation is set");
  }
  ValidatePodAddresses(At(object, {"status"}), errors);
  if (old != nullptr) {
    ValidatePodAnnotationsUpdate(object, *old, errors);
    if (!same_spec) ValidatePodSpecUpdate(spec, At(*old, {"spec"}), errors);
    return;
  }
  ValidateLabelKeyCount(spec, errors);
  if (!At(spec, {"ephemeralContainers"}).empty()) {
    AddForbidden(errors, "spec.ephemeralContainers", "cannot be set on create");
  }
  if (!At(spec, {"schedulingGates"}).empty() && !StringAt(spec, {"nodeName"}).empty()) {
    AddForbidden(errors, "spec.nodeName",
                 "cannot be set until all schedulingGates have been cleared");
  }
}

FieldLabel SpecLabel(const char* name) {
  return {std::string("spec.") + name, [name](const Json& object) {
            return StringAt(object, {"spec", name});
          }};
}

FieldLabel StatusLabel(const char* name) {
  return {std::string("status.") + name, [name](const Json& object) {
            return StringAt(object, {"status", name});
          }};
}

std::string HostNetwork(const Json& object) {
  return At(object, {"spec", "hostNetwork"}) == true ? "true" : "false";
}

// All addresses, joined by commas.
std::string PodIps(const Json& object) {
  std::string text;
  for (const Json& ip : At(object, {"status", "podIPs"})) {
    if (!text.empty()) text += ",";
    text += StringAt(ip, {"ip"});
  }
  return text;
}

}  // namespace

Resource PodRow() {
  Resource row;
  row.version = "v1";
  row.plural = "pods";
  row.singular = "pod";
  row.kind = "Pod";
  row.short_names = {"po"};
  row.categories = {"all"};
  row.verbs = AllVerbs();
  using enum SubresourceHandler;
  row.subresources = {
      {"attach", "", "v1", "PodAttachOptions", {"create", "get"}, kAttach},
      {"binding", "", "v1", "Binding", {"create"}, kBinding},
      EphemeralContainersSubresource(),
      {"eviction", "policy", "v1", "Eviction", {"create"}, kEviction},
      {"exec", "", "v1", "PodExecOptions", {"create", "get"}, kExec},
      {"log", "", "", "", {"get"}, kLog},
      {"portforward", "", "v1", "PodPortForwardOptions", {"create", "get"}, kPortForward},
      ProxySubresource("PodProxyOptions"),
      ResizeSubresource(),
      StatusSubresource({"ownerReferences", "deletionTimestamp"})};
  row.subresources.back().keep = KeepOmittedStatus;
  row.answers_deleted = true;
  row.storage_prefix = "/registry/pods";
  row.definition = "io.k8s.api.core.v1.Pod";
  row.subresources.back().validate = ValidatePodStatusUpdate;
  row.has_status = true;
  row.has_generation = true;
  row.graceful_deletion = true;
  row.set_defaults = SetPodDefaults;
  row.set_status_defaults = SetPodStatusDefaults;
  row.prepare_for_create = PreparePodForCreate;
  row.prepare_for_update = KeepOmittedResources;
  row.validate = ValidatePod;
  row.columns = PodColumns();
  row.row = PodCells;
  row.field_labels = {SpecLabel("nodeName"),
                      {"spec.host", SpecLabel("nodeName").value, {"spec.nodeName"}},
                      SpecLabel("restartPolicy"),
                      SpecLabel("schedulerName"),
                      SpecLabel("serviceAccountName"),
                      {"spec.hostNetwork", HostNetwork},
                      StatusLabel("phase"),
                      StatusLabel("podIP"),
                      {"status.podIPs", PodIps},
                      StatusLabel("nominatedNodeName")};
  return row;
}

}  // namespace pintle::server::kube
