// pods/resize: changes the CPU and memory of a pod's containers in place.
#include <string>
#include <utility>

#include "object/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/typed_equal.h"

namespace pintle::server::kube {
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
  if (!At(pod, {"spec", "resources"}).is_null())
    return "pods with pod-level resources cannot be resized";
  return nullptr;
}

void ValidateContainerResize(const Json& container, const Json& old, const std::string& field,
                             bool resizable, FieldErrors& errors) {
  Json allowed = old;
  for (const char* amounts : {"requests", "limits"}) {
    bool removes = false;
    for (const char* name : {"cpu", "memory"}) {
      const Json& amount = At(container, {"resources", amounts, name});
      removes = removes || (amount.is_null() && !At(old, {"resources", amounts, name}).is_null());
      if (resizable)
        CopyOrErase(At(container, {"resources", amounts}), name,
                    MakeObject(MakeObject(allowed, "resources"), amounts));
    }
    if (removes && resizable)
      AddForbidden(errors, field + ".resources." + amounts,
                   std::string("resource ") + amounts + " cannot be removed");
  }
  if (!TypedEqual("core.v1.Container", container, allowed))
    AddForbidden(errors, "spec",
                 resizable ? "only cpu and memory resources are mutable"
                           : "resources for non-sidecar init containers are immutable");
}

void ValidateListResize(const Json& containers, const Json& old, const std::string& list,
                        FieldErrors& errors) {
  if (containers.size() != old.size())
    return AddForbidden(errors, "spec." + list, list + " may not be added or removed on resize");
  for (size_t i = 0; i < containers.size(); ++i) {
    const std::string field = Indexed("spec." + list, i);
    if (At(containers[i], {"name"}) != At(old[i], {"name"})) {
      AddForbidden(errors, field + ".name", list + " may not be renamed or reordered on resize");
      continue;
    }
    const bool resizable = list == "containers" || StringAt(old[i], {"restartPolicy"}) == "Always";
    ValidateContainerResize(containers[i], old[i], field, resizable, errors);
  }
}

void ValidatePodResize(const Json& pod, const Json& old, FieldErrors& errors) {
  if (const char* why = WhyNotResizable(old)) return AddForbidden(errors, "[]", why);
  const Json& spec = At(pod, {"spec"});
  ValidatePodSpec(spec, "spec", /*is_template=*/false, errors);
  if (const std::string qos = QosClass(At(old, {"spec"})); QosClass(spec) != qos)
    AddInvalid(errors, "spec", qos, "Pod QOS Class may not change as a result of resizing");
  if (!KubeletSupportsResize(old))
    AddForbidden(errors, "spec", "Pod running on node without support for resize");
  for (const char* list : kResizableLists)
    ValidateListResize(At(spec, {list}), At(old, {"spec", list}), list, errors);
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

}  // namespace pintle::server::kube
