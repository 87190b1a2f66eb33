#include "server/kube/registry/claim_access.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/needs.h"

namespace pintle::server::kube {
namespace {

std::set<std::string> DriversOfChangedDevices(const Json& devices, const Json& old) {
  std::set<std::string> drivers;
  const std::set<Json> now(devices.begin(), devices.end()), before(old.begin(), old.end());
  for (const std::set<Json>* some : {&now, &before}) {
    for (const Json& device : *some) {
      if (!now.contains(device) || !before.contains(device))
        drivers.insert(StringAt(device, {"driver"}));
    }
  }
  return drivers;
}

// Empty unless the allocation is for exactly one node.
std::string NodeOfAllocation(const Json& allocation) {
  const Json& terms = At(allocation, {"nodeSelector", "nodeSelectorTerms"});
  if (terms.size() != 1 || !At(terms[0], {"matchExpressions"}).empty()) return {};
  const Json& fields = At(terms[0], {"matchFields"});
  if (fields.size() != 1 || At(fields[0], {"key"}) != "metadata.name" ||
      At(fields[0], {"operator"}) != "In" || At(fields[0], {"values"}).size() != 1)
    return {};
  return fields[0]["values"][0].get<std::string>();
}

void CheckDeviceAccess(Authorizer& authorizer, Attributes wanted, const Json& status,
                       const Json& old, FieldErrors& errors) {
  const std::string node = NodeOfAllocation(At(status, {"allocation"}));
  std::vector<std::string> verbs = {"arbitrary-node:" + wanted.verb};
  if (!node.empty() && node == AssociatedNode(*wanted.user))
    verbs.insert(verbs.begin(), "associated-node:" + wanted.verb);
  wanted.subresource = "driver";
  for (const std::string& driver :
       DriversOfChangedDevices(At(status, {"devices"}), At(old, {"devices"}))) {
    wanted.name = driver;
    const NeedsMark mark;
    const bool is_allowed = std::ranges::any_of(verbs, [&](const std::string& verb) {
      wanted.verb = verb;
      return authorizer.Authorize(wanted).allowed;
    });
    if (is_allowed) {
      mark.Waive();  // either permission is enough
      continue;
    }
    wanted.verb = verbs.front();
    AddForbidden(
        errors, "status.devices",
        StrCat(R"(changing status.devices requires resource="resourceclaims/driver", verb="[)",
               Join(verbs, " "), "]\" permission: ", ForbiddenTo(wanted, "").message));
  }
}

}  // namespace

void CheckClaimStatusAccess(const PlanContext& context, const Json& object, const Json& old,
                            FieldErrors& errors) {
  const RequestInfo& info = context.info;
  if (info.scope() != UpdateScope::kStatus || info.resource->plural != "resourceclaims" ||
      info.resource->group != "resource.k8s.io" || context.authorizer == nullptr ||
      info.user == nullptr)
    return;
  const Json& status = At(object, {"status"});
  const Json& before = At(old, {"status"});
  const auto has_changed = [&](const char* field) {
    return !TypedFieldEqual("resource.v1.ResourceClaimStatus", field, status, before);
  };
  if (has_changed("allocation") || has_changed("reservedFor")) {
    Attributes wanted = AttributesOf(info);
    wanted.subresource = "binding";
    wanted.name_space = wanted.name = "";  // it takes a cluster-wide permission
    if (!context.authorizer->Authorize(wanted).allowed)
      AddForbidden(errors, "status.allocation",
                   StrCat("changing status.allocation or status.reservedFor requires "
                          R"(resource="resourceclaims/binding", verb=)",
                          Quoted(wanted.verb), " permission: ", ForbiddenTo(wanted, "").message));
  }
  if (!At(status, {"allocation"}).is_null())
    CheckDeviceAccess(*context.authorizer, AttributesOf(info), status, before, errors);
}

}  // namespace pintle::server::kube
