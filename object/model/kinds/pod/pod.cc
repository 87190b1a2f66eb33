#include <algorithm>
#include <map>
#include <span>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_addresses.h"
#include "object/model/kinds/pod/pod_annotations.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_row.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/times.h"

namespace pintle::model {
namespace {

void SetPodStatusDefaults(Json& object) {
  DropInitContainerAnnotations(object);
  SyncPodIps(MakeObject(object, "status"));
}

void SetPodDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  SetPodSpecDefaults(spec);
  SetPodOnlyDefaults(spec);
  SetPodStatusDefaults(object);
}

// `path` leads through every item of a list.
bool HasNestedField(const Json& value, std::span<const char* const> path) {
  if (path.empty() || value.is_null()) return !value.is_null();
  if (!value.is_array()) return HasNestedField(At(value, {path[0]}), path.subspan(1));
  return std::any_of(value.begin(), value.end(),
                     [&](const Json& item) { return HasNestedField(item, path); });
}

void EraseNestedField(Json& value, std::span<const char* const> path) {
  if (value.is_array()) {
    for (Json& item : value) EraseNestedField(item, path);
  } else if (value.contains(path[0])) {
    if (path.size() > 1) return EraseNestedField(value[path[0]], path.subspan(1));
    value.erase(path[0]);
  }
}

// A field whose feature gate is off stays only in a pod that has it already. Templates keep theirs,
// or a stored Deployment would never match its new ReplicaSet.
void DropAlphaPodField(Json& pod, const Json& old, std::initializer_list<const char*> path) {
  if (HasNestedField(pod, path) && !HasNestedField(old, path)) EraseNestedField(pod, path);
}

void DropStopSignals(Json& pod, const Json& old) {
  for (const char* list : {"containers", "initContainers"})
    DropAlphaPodField(pod, old, {"spec", list, "lifecycle", "stopSignal"});
}

void PreparePodForCreate(Json& object, absl::Time now) {
  DropStopSignals(object, Json());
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

void KeepObservedGenerations(Json& pod, const Json& old) {
  const Json& before = At(old, {"status", "conditions"});
  const auto has_one = [](const Json& condition) {
    return condition.contains("observedGeneration");
  };
  const Json& sent = At(pod, {"status", "conditions"});
  if (std::all_of(sent.begin(), sent.end(), has_one) ||
      std::none_of(before.begin(), before.end(), has_one))
    return;
  std::multimap<std::string, int64_t> generations;  // a type may repeat
  for (const Json& each : before)
    generations.emplace(StringAt(each, {"type"}), IntAt(each, {"observedGeneration"}));
  ForEach(pod["status"], "conditions", [&](Json& condition) {
    const auto [first, last] = generations.equal_range(StringAt(condition, {"type"}));
    if (first == last) return;
    if (first->second != 0) SetDefault(condition, "observedGeneration", first->second);
    generations.erase(first);
  });
}

// An older client omits these. An empty list clears one.
void KeepOmittedStatus(Json& pod, const Json& old, absl::Time /*now*/) {
  DropAlphaPodField(pod, old, {"status", "nodeAllocatableResourceClaimStatuses"});
  for (const char* list :
       {"containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"})
    DropAlphaPodField(pod, old, {"status", list, "volumeMounts", "volumeStatus"});
  KeepObservedGenerations(pod, old);
  for (const char* name : {"qosClass", "observedGeneration", "resourceClaimStatuses",
                           "extendedResourceClaimStatus", "nodeAllocatableResourceClaimStatuses"}) {
    if (At(pod, {"status", name}).is_array() && At(pod, {"status", name}).empty()) {
      pod["status"].erase(name);
    } else if (const Json& before = At(old, {"status", name}); !before.is_null()) {
      SetDefault(MakeObject(pod, "status"), name, before);
    }
  }
}

void ValidatePod(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  // Most updates are of the status, and only errors that an update brings with it count.
  const bool same_spec = old != nullptr && spec == At(*old, {"spec"});
  if (!same_spec) ValidatePodSpec(object, "spec", /*is_template=*/false, errors);
  const Json& annotations = At(object, {"metadata", "annotations"});
  if (!same_spec || annotations != At(*old, {"metadata", "annotations"})) {
    ValidatePodAnnotations(object, "metadata.annotations", errors);
    if (old != nullptr) ValidatePodAnnotationsUpdate(object, *old, errors);
  }
  ValidatePodAddresses(At(object, {"status"}), errors);
  if (old != nullptr) {
    if (!same_spec) ValidatePodSpecUpdate(spec, At(*old, {"spec"}), errors);
    return;
  }
  ValidateLabelKeyCount(spec, errors);
  ValidateAnnotatedProfiles(object, "", errors);
  if (annotations.contains(kMirrorAnnotation) && spec.contains("resourceClaims"))
    AddForbidden(errors, "[]", "static pods do not support resource claims");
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
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Pod", "pods");
  row.short_names = {"po"};
  row.categories = {"all"};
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
  row.subresources.back().validate = ValidatePodStatusUpdate;
  row.has_status = true;
  row.has_generation = true;
  row.graceful_deletion = true;
  row.set_defaults = SetPodDefaults;
  row.set_status_defaults = SetPodStatusDefaults;
  row.prepare_for_create = PreparePodForCreate;
  row.prepare_for_update = [](Json& pod, const Json& old) {
    DropStopSignals(pod, old);
    KeepOmittedResources(pod, old);
  };
  row.validate = ValidatePod;
  row.warn = [](const Json& pod, const Json* old, Warnings& warnings) {
    if (old != nullptr) return;
    WarnOfHostName(pod, warnings, "the Pod's hostname");
    WarnOfPod(pod, "", warnings);
  };
  row.subresources.back().warn = [](const Json& pod, const Json*, Warnings& warnings) {
    AddFieldWarnings("io.k8s.api.core.v1.PodStatus", At(pod, {"status"}), "status", warnings);
  };
  row.columns = PodColumns();
  row.row = PodCells;
  row.row_reads = PodCellPaths();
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

}  // namespace pintle::model
