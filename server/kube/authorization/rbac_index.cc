#include "server/kube/authorization/rbac_index.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "object/model/document/path.h"
#include "object/model/kinds/status_error.h"
#include "object/text.h"
#include "server/kube/authorization/policy_rule.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostLostRoles = 10;  // that a refusal names

// The name that requests of a service account come under.
std::string AccountUserName(std::string_view name_space, std::string_view name) {
  return StrCat("system:serviceaccount:", name_space, ":", name);
}

// Accounts without a namespace are those of the binding's.
std::string AccountNamespace(const Json& subject, const std::string& of_binding) {
  const std::string own = StringAt(subject, {"namespace"});
  return own.empty() ? of_binding : own;
}

std::string SubjectKey(const Json& subject, const std::string& name_space) {
  const std::string name = StringAt(subject, {"name"});
  if (StringAt(subject, {"kind"}) == "ServiceAccount")
    return StrCat(name_space, "/User ",
                  AccountUserName(AccountNamespace(subject, name_space), name));
  return StrCat(name_space, "/", StringAt(subject, {"kind"}), " ", name);
}

// As upstream words it, with names before their namespaces.
std::string ReasonOf(const Json& subject, const std::string& name_space, const std::string& name,
                     std::string_view role_kind, const std::string& role) {
  const std::string kind = StringAt(subject, {"kind"});
  std::string who = StringAt(subject, {"name"});
  if (kind == "ServiceAccount") StrAppend(&who, "/", AccountNamespace(subject, name_space));
  const std::string binding = name_space.empty()
                                  ? StrCat("ClusterRoleBinding ", Quoted(name))
                                  : StrCat("RoleBinding ", Quoted(StrCat(name, "/", name_space)));
  return StrCat("RBAC: allowed by ", binding, " of ", role_kind, " ", Quoted(role), " to ", kind,
                " ", Quoted(who));
}

std::string LostRoles(const std::vector<std::string>& lost) {
  if (lost.empty()) return {};
  return StrCat("RBAC: ", lost.size() == 1 ? lost[0] : StrCat("[", Join(lost, ", "), "]"));
}

}  // namespace

void RbacIndex::SetRole(const std::string& name_space, const std::string& name, const Json& role) {
  if (name_space.empty()) return cluster_roles_.Set(name, role);
  const std::string key = StrCat(name_space, "/", name);
  if (role.is_null()) {
    roles_.erase(key);
  } else {
    roles_[key] = std::make_shared<const RoleRules>(RulesIn(role));
  }
}

void RbacIndex::SetBinding(const std::string& name_space, const std::string& name,
                           const Json& binding) {
  const std::string key = StrCat(name_space, "/", name);
  if (const auto old = bindings_.find(key); old != bindings_.end()) {
    Unlink(*old->second);
    bindings_.erase(old);
  }
  if (binding.is_null()) return;
  auto made = std::make_shared<Binding>();
  made->name_space = name_space;
  made->role = StringAt(binding, {"roleRef", "name"});
  made->is_of_cluster_role = StringAt(binding, {"roleRef", "kind"}) == "ClusterRole";
  const Json& subjects = At(binding, {"subjects"});
  for (const Json& subject : subjects) made->subjects.push_back(SubjectKey(subject, name_space));
  bindings_[key] = made;
  Link(made, name, subjects);
}

void RbacIndex::Link(const BindingPtr& binding, const std::string& name, const Json& subjects) {
  const std::string_view kind = binding->is_of_cluster_role ? "ClusterRole" : "Role";
  for (size_t i = 0; i < subjects.size(); ++i) {
    std::vector<Grant>& grants = grants_[binding->subjects[i]];
    if (!grants.empty() && grants.back().binding == binding) continue;  // named twice
    grants.push_back(
        {binding, ReasonOf(subjects[i], binding->name_space, name, kind, binding->role)});
  }
}

void RbacIndex::Unlink(const Binding& binding) {
  for (const std::string& subject : binding.subjects) {
    const auto found = grants_.find(subject);
    if (found == grants_.end()) continue;
    std::erase_if(found->second, [&](const Grant& each) { return each.binding.get() == &binding; });
    if (found->second.empty()) grants_.erase(found);
  }
}

void RbacIndex::ForgetRoles(bool of_cluster) {
  if (!of_cluster) return roles_.clear();
  cluster_roles_ = {};
}

void RbacIndex::ForgetBindings(bool of_cluster) {
  const auto is_meant = [&](const Binding& each) { return each.name_space.empty() == of_cluster; };
  absl::erase_if(bindings_, [&](const auto& each) { return is_meant(*each.second); });
  absl::erase_if(grants_, [&](const auto& each) { return is_meant(*each.second[0].binding); });
}

std::shared_ptr<const PolicyRules> RbacIndex::RulesOfRole(std::string_view name_space,
                                                          std::string_view name) const {
  const RulesPtr role = FindRole(name_space, name);
  if (role == nullptr) return nullptr;
  return {role, &role->rules()};
}

RbacIndex::RulesPtr RbacIndex::FindRole(std::string_view name_space, std::string_view name) const {
  if (name_space.empty()) return cluster_roles_.Find(name);
  const auto found = roles_.find(StrCat(name_space, "/", name));
  return found == roles_.end() ? nullptr : found->second;
}

RbacIndex::RulesPtr RbacIndex::RulesOf(const Binding& binding) const {
  if (binding.is_of_cluster_role) return FindRole("", binding.role);
  return binding.name_space.empty() ? nullptr : FindRole(binding.name_space, binding.role);
}

template <typename Visit>
void RbacIndex::VisitGrants(const User& user, std::string_view name_space, Visit visit) const {
  const auto visit_those_to = [&](const std::string& subject) {
    const auto found = grants_.find(subject);
    return found == grants_.end() || std::all_of(found->second.begin(), found->second.end(), visit);
  };
  for (const std::string_view place : {std::string_view(), name_space}) {
    if (!visit_those_to(StrCat(place, "/User ", user.name))) return;
    for (const std::string& group : user.groups) {
      if (!visit_those_to(StrCat(place, "/Group ", group))) return;
    }
    if (name_space.empty()) return;
  }
}

Decision RbacIndex::Authorize(const Attributes& wanted) const {
  Decision decision;
  std::vector<std::string> lost;
  // A role may be bound many times. Most users have few bindings, and need no set.
  constexpr int kFewBindings = 16;
  absl::flat_hash_set<const RoleRules*> seen;
  int visited = 0;
  VisitGrants(*wanted.user, wanted.name_space, [&](const Grant& grant) {
    const Binding& binding = *grant.binding;
    const RulesPtr rules = RulesOf(binding);
    if (rules == nullptr && lost.size() < kMostLostRoles)
      lost.push_back(StrCat(binding.is_of_cluster_role ? "clusterrole" : "role",
                            ".rbac.authorization.k8s.io ", Quoted(binding.role), " not found"));
    if (rules == nullptr || (++visited > kFewBindings && !seen.insert(rules.get()).second))
      return true;
    decision.allowed = rules->Allows(wanted);
    if (decision.allowed) decision.reason = grant.reason;
    return !decision.allowed;
  });
  if (!decision.allowed) decision.reason = LostRoles(lost);
  return decision;
}

HeldRules RbacIndex::RulesFor(const User& user, std::string_view name_space) const {
  HeldRules held;
  absl::flat_hash_set<const RoleRules*> seen;  // a role may be bound many times
  VisitGrants(user, name_space, [&](const Grant& grant) {
    const RulesPtr role = RulesOf(*grant.binding);
    if (role == nullptr || !seen.insert(role.get()).second) return true;
    for (const PolicyRule& rule : role->rules()) {
      const size_t bytes = held.bytes + MemoryOfRule(rule);
      if (bytes > HeldRules::kMaxBytes) return held.is_complete = false;
      held.bytes = bytes;
      held.rules.push_back(rule);
    }
    return true;
  });
  return held;
}

}  // namespace pintle::server::kube
