// --allow-privileged=false. Upstream has it in validation, so the error is a 422.
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// Empty: the resource has no containers.
std::string PodSpecPath(const Resource& resource) {
  if (resource.shape != nullptr) return {};
  if (resource.kind == "Pod") return "spec";
  if (resource.kind == "PodTemplate") return "template.spec";
  if (resource.kind == "CronJob") return "spec.jobTemplate.spec.template.spec";
  return resource.group == "apps" || resource.kind == "Job" ||
                 resource.kind == "ReplicationController"
             ? "spec.template.spec"
             : "";
}

// Validation requires that all containers agree in this.
bool RunsHostProcesses(const Resource& resource, const Json& object) {
  const auto is_set = [](const Json& holder) {
    return At(holder, {"securityContext", "windowsOptions", "hostProcess"}) == true;
  };
  if (PodSpecPath(resource).empty()) return false;
  const Json& spec = At(resource.kind == "Pod" ? object : TemplateOf(resource, object), {"spec"});
  const Json& containers = At(spec, {"containers"});
  return is_set(spec) || (!containers.empty() && is_set(containers[0]));
}

FieldErrors PrivilegedContainers(const Resource& resource, const Json& object) {
  FieldErrors errors;
  const std::string path = PodSpecPath(resource);
  if (path.empty()) return errors;
  const Json& spec = At(resource.kind == "Pod" ? object : TemplateOf(resource, object), {"spec"});
  for (const char* list : {"containers", "initContainers", "ephemeralContainers"}) {
    const Json& containers = At(spec, {list});
    for (size_t i = 0; i < containers.size(); ++i) {
      if (At(containers[i], {"securityContext", "privileged"}) == true)
        errors.Add({FieldError::Type::kForbidden,
                    StrCat(path, ".", list, "[", i, "].securityContext.privileged"),
                    "Forbidden: disallowed by cluster policy"});
    }
  }
  return errors;
}

}  // namespace

Result<Done> DenyPrivileged(AdmissionRequest& request, const Json& object) {
  const RequestInfo& info = request.context.info;
  if (info.scope() == UpdateScope::kStatus) return Done{};
  FieldErrors errors = PrivilegedContainers(*info.resource, object);
  if (RunsHostProcesses(*info.resource, object) &&
      (request.old == nullptr || !RunsHostProcesses(*info.resource, *request.old)))
    errors.Add({FieldError::Type::kForbidden, PodSpecPath(*info.resource),
                "Forbidden: hostProcess containers are disallowed by cluster policy"});
  if (errors.empty()) return Done{};
  // Its finalizers must be removable.
  if (request.old != nullptr && IsBeingDeleted(object) &&
      PrivilegedContainers(*info.resource, *request.old).size() == errors.size())
    return Done{};
  return Invalid(*info.resource, Name(object), errors);
}

}  // namespace pintle::server::kube
