// NodeAuthorizer: what kubelets may do, who come as user system:node:NAME of the group
// system:nodes: what the role system:node says, but of what belongs to somebody only their own:
// their Node, Lease and CSINode, the pods that are bound to them, and what these use.
//
// Threads: any.
#pragma once

#include <string>

#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/node_pods.h"

namespace pintle::server::kube {

// Empty: no node.
std::string NodeOf(const User& user);
// Whether the decision may read the index of pods, and would block until that is loaded.
bool NeedsPodIndex(const Attributes& wanted);

class NodeAuthorizer {
 public:
  // Both outlive this.
  NodeAuthorizer(Store& store, IndexSet& indexes) : store_(store), pods_(store, indexes) {}

  Decision Authorize(const std::string& node, const Attributes& wanted);

 private:
  Decision ItsOwn(const std::string& node, const Attributes& wanted) const;
  Decision OfItsPods(const std::string& node, const Attributes& wanted);
  bool IsRelated(const std::string& node, const Attributes& wanted);
  bool IsSecretOfVolume(const std::string& node, const std::string& secret);
  Json Read(const char* group, const char* plural, const std::string& name_space,
            const std::string& name) const;  // null: there is none

  Store& store_;
  NodePods pods_;
};

}  // namespace pintle::server::kube
