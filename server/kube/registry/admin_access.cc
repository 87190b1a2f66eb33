#include "server/kube/registry/admin_access.h"

#include <optional>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

// The path of the first adminAccess that is true; empty if there is none.
std::string FindAdminAccess(const Json& list, const std::string& field, bool is_request) {
  for (size_t i = 0; i < list.size(); ++i) {
    if (At(is_request ? At(list[i], {"exactly"}) : list[i], {"adminAccess"}) == true)
      return Indexed(field, i) + ".adminAccess";
  }
  return "";
}

// Neither a spec nor an allocation can change once it is set.
std::string FindNewAdminAccess(const Resource& resource, const Json& object, const Json* old) {
  if (old != nullptr) {
    if (!At(*old, {"status", "allocation"}).is_null()) return "";
    return FindAdminAccess(At(object, {"status", "allocation", "devices", "results"}),
                           "status.allocation.devices.results", /*is_request=*/false);
  }
  const bool is_template = resource.kind == "ResourceClaimTemplate";
  const Json& spec = is_template ? At(object, {"spec", "spec"}) : At(object, {"spec"});
  return FindAdminAccess(At(spec, {"devices", "requests"}), "spec.devices.requests",
                         /*is_request=*/true);
}

}  // namespace

Result<Done> CheckAdminAccess(const WriteAttempt& attempt, const Json& object, const Json* old,
                              FieldErrors& errors) {
  static const Resource& namespaces = *FindResource("", "v1", "namespaces");
  const RequestInfo& info = attempt.context.info;
  if (info.resource->group != "resource.k8s.io") return Done{};
  const std::string field = FindNewAdminAccess(*info.resource, object, old);
  if (field.empty()) return Done{};
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> name_space,
                        ReadObject(attempt.view, namespaces, {"", info.name_space}));
  if (!name_space || At(name_space->object,
                        {"metadata", "labels", "resource.kubernetes.io/admin-access"}) != "true")
    AddForbidden(errors, field,
                 "admin access to devices requires the `resource.kubernetes.io/admin-access: true` "
                 "label on the containing namespace");
  return Done{};
}

}  // namespace pintle::server::kube
