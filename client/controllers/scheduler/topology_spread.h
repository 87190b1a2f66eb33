// TopologySpreadFilter: one pod's topologySpreadConstraints with whenUnsatisfiable: DoNotSchedule.
// Pure; valid until the pod or the cluster changes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

class TopologySpreadFilter {
 public:
  TopologySpreadFilter(const Json& pod, const ClusterState& cluster);

  std::string_view Reject(const NodeState& node) const;  // the reason, or empty

 private:
  struct Constraint {
    std::string topology_key;
    std::map<std::string, int64_t> pods_by_domain;
    int64_t max_pods = 0;  // that a domain may hold and still take this one
  };
  std::vector<Constraint> constraints_;
};

}  // namespace pintle::client::controllers
