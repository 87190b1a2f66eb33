// RbacIndex: roles and bindings by whom they concern, so that a decision looks at what the user is
// given and at nothing else.
//
// Documents in, questions answered; it knows no store. Threads: questions any number at a time, and
// none beside a change.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "object/model/kinds/resource.h"
#include "server/kube/authorization/attributes.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/cluster_role_set.h"
#include "server/kube/authorization/role_rules.h"

namespace pintle::server::kube {

class RbacIndex {
 public:
  // An object takes the place of the one before it; null: it is gone. Those of the cluster have an
  // empty namespace.
  void SetRole(const std::string& name_space, const std::string& name, const Json& role);
  void SetBinding(const std::string& name_space, const std::string& name, const Json& binding);
  void ForgetRoles(bool of_cluster);
  void ForgetBindings(bool of_cluster);
  // Once after changes: roles that are made of others follow them.
  void Settle() { cluster_roles_.Settle(); }

  Decision Authorize(const Attributes& wanted) const;
  HeldRules RulesFor(const User& user, std::string_view name_space) const;
  // Null: there is none.
  std::shared_ptr<const PolicyRules> RulesOfRole(std::string_view name_space,
                                                 std::string_view name) const;

 private:
  using RulesPtr = std::shared_ptr<const RoleRules>;
  struct Binding {
    std::string name_space;
    std::string role;
    bool is_of_cluster_role = true;
    std::vector<std::string> subjects;  // keys of grants_
  };
  using BindingPtr = std::shared_ptr<const Binding>;
  struct Grant {
    BindingPtr binding;
    std::string reason;
  };

  void Link(const BindingPtr& binding, const std::string& name, const Json& subjects);
  void Unlink(const Binding& binding);
  RulesPtr FindRole(std::string_view name_space, std::string_view name) const;
  RulesPtr RulesOf(const Binding& binding) const;
  // Calls `visit` with each grant to the user, until it says false.
  template <typename Visit>
  void VisitGrants(const User& user, std::string_view name_space, Visit visit) const;

  ClusterRoleSet cluster_roles_;
  absl::flat_hash_map<std::string, RulesPtr> roles_;       // by "namespace/name"
  absl::flat_hash_map<std::string, BindingPtr> bindings_;  // likewise; "/name"
  // By namespace, kind and name of who gets it: "/User jane", "default/Group devs".
  absl::flat_hash_map<std::string, std::vector<Grant>> grants_;
};

}  // namespace pintle::server::kube
