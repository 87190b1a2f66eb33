// pods/ephemeralcontainers: debug containers are added to a running pod, and never changed.
#include <map>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/typed_equal.h"

namespace pintle::model {
namespace {

void KeepAllButEphemeralContainers(Json& pod, const Json& old, absl::Time /*now*/) {
  Json containers = At(pod, {"spec", "ephemeralContainers"});
  pod = old;
  if (containers.empty()) {
    MakeObject(pod, "spec").erase("ephemeralContainers");
  } else {
    MakeObject(pod, "spec")["ephemeralContainers"] = std::move(containers);
  }
}

void ValidateEphemeralContainersUpdate(const Json& pod, const Json& old, FieldErrors& errors) {
  if (!At(old, {"metadata", "annotations", kMirrorAnnotation}).is_null())
    return AddForbidden(errors, "[]", "static pods do not support ephemeral containers");
  ValidatePodSpec(pod, "spec", /*is_template=*/false, errors);
  std::map<std::string, const Json*> by_name;
  for (const Json& container : At(pod, {"spec", "ephemeralContainers"}))
    by_name[StringAt(container, {"name"})] = &container;
  for (const Json& before : At(old, {"spec", "ephemeralContainers"})) {
    const std::string name = StringAt(before, {"name"});
    const auto now = by_name.find(name);
    if (now != by_name.end() && TypedEqual("core.v1.EphemeralContainer", *now->second, before))
      continue;
    AddForbidden(errors, "spec.ephemeralContainers",
                 "existing ephemeral containers \"" + name + "\" may not be " +
                     (now == by_name.end() ? "removed" : "changed"));
  }
}

}  // namespace

Subresource EphemeralContainersSubresource() {
  return {.name = "ephemeralcontainers",
          .verbs = {"get", "patch", "update"},
          .handler = SubresourceHandler::kEphemeralContainers,
          .scope = UpdateScope::kPart,
          .keep = KeepAllButEphemeralContainers,
          .validate = ValidateEphemeralContainersUpdate};
}

}  // namespace pintle::model
