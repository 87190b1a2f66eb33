// Where a pod goes: every hard constraint as a filter, then one score. Pure.
//
// Filters run in kube-scheduler's order and give its messages. A pod with a constraint that they
// cannot evaluate fits nowhere. Score: fewest pods of the same controller, then least loaded, then
// by name; preferences in the pod's spec are ignored.
#pragma once

#include <string>

#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

struct Placement {
  std::string node;     // empty: nowhere
  std::string message;  // then: why, over all nodes
};

Placement PlacePod(const Json& pod, const ClusterState& cluster);
bool FitsOn(const Json& pod, const NodeState& node, const ClusterState& cluster);

}  // namespace pintle::client::controllers
