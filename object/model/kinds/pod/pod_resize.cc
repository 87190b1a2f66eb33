// pods/resize: changes the CPU and memory of a pod or its containers in place.

#include <algorithm>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr const char* kResizableLists[] = {"containers", "initContainers"};

void CopyOrErase(const Json& from, const char* name, Json& to) {
  if (const Json& value = At(from, {name}); value.is_null()) {
    to.erase(name);
  } else {
    to[name] = value;
  }
}

// Added, removed and renamed containers get through, for validation to name them.
void KeepAllButResources(Json& pod, const Json& old, absl::Time /*now*/) {
  const Json sent = At(pod, {"spec"});
  pod = old;
  Json& spec = MakeObject(pod, "spec");
  const bool resizes_pod =
      sent.contains("resources") && sent["resources"] != At(spec, {"resources"});
  if (resizes_pod) spec["resources"] = sent["resources"];
  for (const char* list : kResizableLists) {
    const Json& containers = At(sent, {list});
    if (containers.size() != At(spec, {list}).size()) {
      CopyOrErase(sent, list, spec);
      continue;
    }
    for (size_t i = 0; i < containers.size(); ++i) {
      for (const char* name : {"name", "resources", "resizePolicy"})
        CopyOrErase(containers[i], name, spec[list][i]);
    }
  }
  if (resizes_pod) SetPodResourceDefaults(spec);
}

// A kubelet that can resize reports the resources of running containers.
bool KubeletSupportsResize(const Json& pod) {
  for (const Json& status : At(pod, {"status", "containerStatuses"})) {
    if (!At(status, {"state", "running"}).is_null()) return !At(status, {"resources"}).is_null();
  }
  return true;
}

const char* WhyNotResizable(const Json& pod) {
  if (!At(pod, {"metadata", "annotations", kMirrorAnnotation}).is_null())
    return "static pods cannot be resized";
  if (StringAt(pod, {"spec", "os", "name"}) == "windows") return "windows pods cannot be resized";
  return nullptr;
}

// `holder`: a container, or the pod's spec. `noun`: how errors call its resources.
void ValidateNothingRemoved(const Json& holder, const Json& old, const std::string& field,
                            std::string_view noun, FieldErrors& errors) {
  for (const char* amounts : {"requests", "limits"}) {
    const auto before = At(old, {"resources", amounts}).items();
    const bool removes = std::any_of(before.begin(), before.end(), [&](const auto& each) {
      return At(holder, {"resources", amounts, each.key()}).is_null();
    });
    if (removes)
      AddForbidden(errors, StrCat(field, ".resources.", amounts),
                   StrCat(noun, " ", amounts, " cannot be removed"));
  }
}

// `old`, with the CPU and memory of `holder`. Its claims stay: 1.36 loses them here, and so rejects
// every resize of such a container (kubernetes/kubernetes#138641).
Json WithNewCpuAndMemory(const Json& holder, Json old) {
  for (const char* amounts : {"requests", "limits"}) {
    for (const char* name : {"cpu", "memory"})
      CopyOrErase(At(holder, {"resources", amounts}), name,
                  MakeObject(MakeObject(old, "resources"), amounts));
  }
  return old;
}

void ValidatePodLevelResize(const Json& spec, const Json& old, FieldErrors& errors) {
  if (At(spec, {"resources"}) == At(old, {"resources"})) return;
  ValidateNothingRemoved(spec, old, "spec", "pod-level resource", errors);
  if (!TypedEqual("core.v1.ResourceRequirements", At(spec, {"resources"}),
                  At(WithNewCpuAndMemory(spec, old), {"resources"})))
    AddForbidden(errors, "spec", "only cpu and memory resources are mutable at pod-level");
}

void ValidateContainerResize(const Json& container, const Json& old, const std::string& field,
                             bool is_init, FieldErrors& errors) {
  ValidateNothingRemoved(container, old, field, "resource", errors);
  if (!TypedEqual("core.v1.Container", container, WithNewCpuAndMemory(container, old)))
    AddForbidden(errors, is_init ? field : "spec",
                 StrCat("only cpu and memory resources ",
                        is_init ? "for init or sidecar containers " : "", "are mutable"));
  if (!is_init || container == old || At(old, {"restartPolicy"}) == "Always") return;
  for (const Json& policy : At(container, {"resizePolicy"})) {
    if (At(policy, {"restartPolicy"}) == "RestartContainer")
      AddForbidden(
          errors, field,
          "non-sidecar init containers with a resize policy of RestartContainer cannot be resized");
  }
}

void ValidateResizeOrder(const Json& containers, const Json& old, const std::string& list,
                         FieldErrors& errors) {
  if (containers.size() != old.size())
    return AddForbidden(errors, "spec." + list, list + " may not be added or removed on resize");
  for (size_t i = 0; i < containers.size(); ++i) {
    const std::string field = Indexed("spec." + list, i);
    if (At(containers[i], {"name"}) != At(old[i], {"name"})) {
      AddForbidden(errors, field + ".name", list + " may not be renamed or reordered on resize");
    }
  }
}

void ValidatePodResize(const Json& pod, const Json& old, FieldErrors& errors) {
  if (const char* why = WhyNotResizable(old)) return AddForbidden(errors, "[]", why);
  const Json& spec = At(pod, {"spec"});
  ValidatePodSpec(pod, "spec", /*is_template=*/false, errors);
  if (const std::string qos = QosClass(At(old, {"spec"})); QosClass(spec) != qos)
    AddInvalid(errors, "spec", qos, "Pod QOS Class may not change as a result of resizing");
  if (!KubeletSupportsResize(old))
    AddForbidden(errors, "spec", "Pod running on node without support for resize");
  ValidatePodLevelResize(spec, At(old, {"spec"}), errors);
  const size_t before = errors.size();
  for (const char* list : kResizableLists)
    ValidateResizeOrder(At(spec, {list}), At(old, {"spec", list}), list, errors);
  if (errors.size() > before) return;
  for (const std::string list : kResizableLists) {
    for (size_t i = 0; i < At(spec, {list}).size(); ++i)
      ValidateContainerResize(At(spec, {list})[i], At(old, {"spec", list})[i],
                              Indexed("spec." + list, i), list == "initContainers", errors);
  }
}

}  // namespace

Subresource ResizeSubresource() {
  return {.name = "resize",
          .verbs = {"get", "patch", "update"},
          .handler = SubresourceHandler::kResize,
          .scope = UpdateScope::kPart,
          .keep = KeepAllButResources,
          .validate = ValidatePodResize};
}

}  // namespace pintle::model
