// RbacAuthorizer: decides by the Roles, ClusterRoles and their bindings in the store.
//
// They are indexed in memory (rbac_index.h); a question takes in what has changed since the last.
// Threads: any; questions do not wait for each other.
#pragma once

#include <memory>
#include <shared_mutex>
#include <string>
#include <vector>

#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/rbac_index.h"
#include "server/kube/storage/store_follower.h"

namespace pintle::server::kube {

class RbacAuthorizer final : public Authorizer {
 public:
  // `store` outlives this.
  explicit RbacAuthorizer(Store& store);

  Decision Authorize(const Attributes& wanted) override;
  HeldRules RulesFor(const User& user, std::string_view name_space) override;
  std::shared_ptr<const PolicyRules> RulesOfRole(std::string_view name_space,
                                                 std::string_view role) override;

 private:
  using Set = void (RbacIndex::*)(const std::string& name_space, const std::string& name,
                                  const Json& object);
  using Forget = void (RbacIndex::*)(bool of_cluster);
  void Follow(Store& store, const char* plural, Set set, Forget forget);
  void CatchUp();
  std::shared_lock<std::shared_mutex> LockCurrent();

  std::shared_mutex mutex_;  // guards the index; held alone while changes are taken in
  RbacIndex index_;
  std::vector<std::unique_ptr<StoreFollower>> followers_;
};

}  // namespace pintle::server::kube
