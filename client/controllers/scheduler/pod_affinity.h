// PodAffinityFilter: the required affinity and anti-affinity of one pod, and the anti-affinity that
// other pods have against it. Pure; valid until the pod or the cluster changes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

class PodAffinityFilter {
 public:
  PodAffinityFilter(const Json& pod, const ClusterState& cluster);

  std::string_view Reject(const NodeState& node) const;  // the reason, or empty

 private:
  using Domains = std::map<std::string, std::set<std::string>>;  // values by topology key

  void FindRequired(const Json& pod, const ClusterState& cluster);
  void FindAvoided(const Json& pod, const ClusterState& cluster);
  void FindForbidden(const Json& pod, const ClusterState& cluster);

  Domains required_;  // a node must be in one domain of each key
  // No pod matches yet but the pod itself does: without this, such a group could never start.
  bool starts_group_ = false;
  Domains avoided_;    // by the pod's own anti-affinity
  Domains forbidden_;  // by that of other pods
};

}  // namespace pintle::client::controllers
