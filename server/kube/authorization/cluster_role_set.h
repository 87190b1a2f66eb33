// ClusterRoleSet: the ClusterRoles, with the rules that aggregated ones get from others.
//
// Roles and selectors are indexed by label, so a change looks only at the aggregated roles that may
// select the changed one. Their rules are gathered again when they are next asked for.
// Threads: Find any number at a time, and none beside a change.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "object/model/document/json.h"
#include "server/kube/authorization/role_rules.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

class ClusterRoleSet {
 public:
  using RulesPtr = std::shared_ptr<const RoleRules>;

  // `object` takes the place of the role of that name; null: it is gone.
  void Set(const std::string& name, const Json& object);
  // Once after changes, and before the next Find.
  void Settle();
  // Null: there is no such role.
  RulesPtr Find(std::string_view name) const;

 private:
  // "KEY=VALUE", "KEY" for any value, or "" for every role.
  using Terms = std::vector<std::string>;
  struct Gathered {
    std::once_flag once;
    RulesPtr rules;
  };
  struct Role {
    std::string name;
    Json labels;
    Json selectors;                      // empty: it is not aggregated
    RulesPtr own_rules;                  // null: it is aggregated
    std::unique_ptr<Gathered> gathered;  // null: it is not
    Terms anchors;                       // every role that it selects has one of these
  };
  using RolesByTerm = absl::flat_hash_map<std::string, absl::flat_hash_set<Role*>>;

  // Terms of which every role that matches has one: those with the fewest entries in `index`.
  static Terms RarestTerms(const Json& selector, const RolesByTerm& index);
  void Link(Role& role);
  void Unlink(Role& role);
  std::vector<const Role*> SelectedBy(const Json& selector) const;  // sorted by name
  PolicyRules Gather(const Role& aggregated) const;

  absl::flat_hash_map<std::string_view, std::unique_ptr<Role>> roles_;  // by Role::name
  RolesByTerm by_label_, by_anchor_;
  std::vector<Json> changed_labels_;  // of the roles that came or went since the last Settle
};

}  // namespace pintle::server::kube
