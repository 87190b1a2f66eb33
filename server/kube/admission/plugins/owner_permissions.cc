// OwnerReferencesPermissionEnforcement: an owner reference can get an object deleted, and can hold
// up the deletion of its owner, so it takes the permission for that.
#include <algorithm>
#include <string>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/needs.h"

namespace pintle::server::kube {
namespace {

bool BlockedBefore(const Json& before, const Json& reference) {
  return std::any_of(before.begin(), before.end(), [&](const Json& each) {
    return At(each, {"uid"}) == At(reference, {"uid"}) && At(each, {"blockOwnerDeletion"}) == true;
  });
}

Result<Done> CheckMayBlock(const AdmissionRequest& request, const Json& object, const Json& owner) {
  const PlanContext& context = request.context;
  const std::string api_version = StringAt(owner, {"apiVersion"}), kind = StringAt(owner, {"kind"});
  const Resource* const row = context.registry->FindKind(api_version, kind);
  if (row == nullptr)
    return RefusedByAdmission(
        request, object,
        StrCat("cannot set blockOwnerDeletion in this case because cannot find RESTMapping for "
               "APIVersion ",
               api_version, " Kind ", kind, ": no matches for kind ", Quoted(kind), " in version ",
               Quoted(api_version)));
  const Decision decision =
      context.authorizer->Authorize({.user = context.info.user,
                                     .verb = "update",
                                     .group = row->group,
                                     .version = row->version,
                                     .resource = row->plural,
                                     .subresource = "finalizers",
                                     .name_space = row->namespaced ? context.info.name_space : "",
                                     .name = StringAt(owner, {"name"})});
  if (decision.allowed) return Done{};
  return RefusedByAdmission(request, object,
                            StrCat("cannot set blockOwnerDeletion if an ownerReference refers to a "
                                   "resource you can't set finalizers on: ",
                                   decision.reason, ", <nil>"));
}

}  // namespace

Result<Done> CheckOwnerPermissions(AdmissionRequest& request, const Json& object) {
  const PlanContext& context = request.context;
  const Json none;
  const Json& owners = At(object, {"metadata", "ownerReferences"});
  const Json& before =
      At(request.old == nullptr ? none : *request.old, {"metadata", "ownerReferences"});
  if (context.authorizer == nullptr || object.is_null() || owners == before) return Done{};
  if (!request.is_create()) {
    Attributes deletion = AttributesOf(context.info);
    deletion.verb = "delete";
    if (const Decision decision = context.authorizer->Authorize(deletion); !decision.allowed)
      return RefusedByAdmission(request, object,
                                StrCat("cannot set an ownerRef on a resource you can't delete: ",
                                       decision.reason, ", <nil>"));
  }
  const Attributes any_finalizers{.user = context.info.user,
                                  .verb = "update",
                                  .group = "*",
                                  .version = "*",
                                  .resource = "*",
                                  .subresource = "finalizers"};
  const NeedsMark mark;
  for (const Json& owner : owners) {
    if (At(owner, {"blockOwnerDeletion"}) != true || BlockedBefore(before, owner)) continue;
    if (context.authorizer->Authorize(any_finalizers).allowed) break;
    KUBE_RETURN_IF_ERROR(CheckMayBlock(request, object, owner));
  }
  mark.Waive();  // either permission is enough
  return Done{};
}

}  // namespace pintle::server::kube
