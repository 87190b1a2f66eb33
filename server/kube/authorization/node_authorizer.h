// NodeAuthorizer: what kubelets may do, who come as user system:node:NAME of the group
// system:nodes. They read their own objects and what their pods need. NodeRestriction confines
// their writes to Nodes and pods, and all that they create.
// Source: kube-apiserver, plugin/pkg/auth/authorizer/node. Threads: any.
#pragma once

#include <optional>
#include <string>

#include "server/kube/authorization/authorizer.h"
#include "server/kube/authorization/node_graph.h"

namespace pintle::server::kube {

// nullopt: the user is no node. The name may be empty.
std::optional<std::string> NodeOf(const User& user);

class NodeAuthorizer {
 public:
  // Both outlive this.
  NodeAuthorizer(Store& store, IndexSet& indexes) : store_(store), indexes_(indexes) {}

  Decision Authorize(const Attributes& wanted);

 private:
  Store& store_;
  IndexSet& indexes_;
};

}  // namespace pintle::server::kube
