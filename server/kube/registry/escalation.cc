#include "server/kube/registry/escalation.h"

#include <memory>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/typed_equal.h"
#include "object/text.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/meta/needs.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kRolesGroup = "rbac.authorization.k8s.io";

Result<Done> CheckHolds(const PlanContext& context, const std::string& name,
                        const PolicyRules& rules) {
  const User& user = *context.info.user;
  const PolicyRules missing =
      Missing(context.authorizer->RulesFor(user, context.info.name_space).rules, rules);
  if (missing.empty()) return Done{};
  std::string groups;
  for (const std::string& group : user.groups)
    StrAppend(&groups, groups.empty() ? "" : " ", Quoted(group));
  return Forbidden(*context.info.resource, name,
                   StrCat("user ", Quoted(user.name), " (groups=[", groups,
                          "]) is attempting to grant RBAC permissions not currently held:\n",
                          Describe(missing)));
}

bool IsMadeOfOthers(const Json& role) {
  return !At(role, {"aggregationRule", "clusterRoleSelectors"}).empty();
}

Result<Done> CheckRole(const PlanContext& context, const Json& role, const Json* old) {
  const Attributes escalate{.user = context.info.user,
                            .verb = "escalate",
                            .group = std::string(kRolesGroup),
                            .version = "*",
                            .resource = context.info.resource->plural,
                            .name_space = context.info.name_space,
                            .name = old == nullptr ? "" : Name(role)};
  if (context.authorizer->Authorize(escalate).allowed) return Done{};
  KUBE_RETURN_IF_ERROR(CheckHolds(context, Name(role), RulesIn(role)));
  if (!IsMadeOfOthers(role) && (old == nullptr || !IsMadeOfOthers(*old))) return Done{};
  // It gives whatever others write into the roles that it is made of.
  if (CheckHolds(context, Name(role), RulesForEverything()).ok()) return Done{};
  return Forbidden(*context.info.resource, Name(role),
                   "must have cluster-admin privileges to use the aggregationRule");
}

// Named in the singular, as upstream does here.
StatusError NoSuchRole(bool is_of_cluster, std::string_view name) {
  Resource role;
  role.group = kRolesGroup;
  role.plural = is_of_cluster ? "clusterrole" : "role";
  return NotFound(role, name);
}

Result<Done> CheckRoleBinding(const PlanContext& context, const Json& binding) {
  const bool is_of_cluster = StringAt(binding, {"roleRef", "kind"}) == "ClusterRole";
  const std::string role = StringAt(binding, {"roleRef", "name"});
  const Attributes bind{.user = context.info.user,
                        .verb = "bind",
                        .group = std::string(kRolesGroup),
                        .version = "*",
                        .resource = is_of_cluster ? "clusterroles" : "roles",
                        .name_space = context.info.name_space,
                        .name = role};
  if (context.authorizer->Authorize(bind).allowed) return Done{};
  const std::shared_ptr<const PolicyRules> rules =
      context.authorizer->RulesOfRole(is_of_cluster ? "" : context.info.name_space, role);
  if (rules == nullptr) return NoSuchRole(is_of_cluster, role);
  return CheckHolds(context, Name(binding), *rules);
}

// What garbage collection writes gives nobody anything.
bool OnlyCollects(const Resource& resource, Json object, Json old) {
  for (const char* name : {"ownerReferences", "finalizers", "managedFields", "resourceVersion"}) {
    object["metadata"].erase(name);
    old["metadata"].erase(name);
  }
  return TypedEqual(resource.definition, object, old);
}

}  // namespace

Result<Done> CheckGrant(const PlanContext& context, const Json& object, const Json* old) {
  const Resource& resource = *context.info.resource;
  if (context.authorizer == nullptr || context.info.user == nullptr) return Done{};
  if (resource.group != kRolesGroup) return Done{};
  if (old != nullptr && OnlyCollects(resource, object, *old)) return Done{};
  const NeedsMark mark;
  KUBE_RETURN_IF_ERROR(resource.plural.ends_with("roles") ? CheckRole(context, object, old)
                                                          : CheckRoleBinding(context, object));
  mark.Waive();  // the user holds enough already
  return Done{};
}

Result<Done> CheckMayCreate(const PlanContext& context, const std::string& name) {
  if (context.authorizer == nullptr || context.info.user == nullptr) return Done{};
  const Resource& resource = *context.info.resource;
  const bool is_namespace = resource.group.empty() && resource.plural == "namespaces";
  const Attributes create{.user = context.info.user,
                          .verb = "create",
                          .group = resource.group,
                          .version = resource.version,
                          .resource = resource.plural,
                          .name_space = is_namespace ? name : context.info.name_space,
                          .name = name};
  const Decision decision = context.authorizer->Authorize(create);
  if (decision.allowed) return Done{};
  return ForbiddenTo(create, decision.reason);
}

}  // namespace pintle::server::kube
