// EvictionLimiter: decides when a failed node gets the NoExecute taint that evicts its pods.
//
// When many nodes fail together, the cause is more likely the network or the control plane than the
// nodes, and evicting would destroy pods that still run. So evictions are suspended
//   - everywhere, while `unhealthy_threshold` of all nodes are not Ready;
//   - in a zone, while that share of it and at least three nodes are. A zone that is down entirely
//     is evacuated, as kube-controller-manager does.
// Otherwise nodes are tainted at a limited rate per zone. Nodes labelled
// node.kubernetes.io/exclude-disruption are not counted. No clock, no I/O.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/json.h"

namespace pintle::client::controllers {

struct EvictionLimits {
  double nodes_per_second = 0.1;
  double unhealthy_threshold = 0.55;
};

enum class Evictions {
  kAllowed,
  kDeferred,   // no new NoExecute taint; one that is there stays
  kSuspended,  // no NoExecute taint at all
};

class EvictionLimiter {
 public:
  struct Observation {
    ObjectPtr node;
    bool silent = false;  // for the whole grace period, whatever its conditions say yet
    // Heartbeats are late. Nodes that stop together time out up to a heartbeat apart, and the first
    // of them must not be taken for a single failure.
    bool late = false;
  };

  // After a suspension, nodes have `recovery_period` to come back before any is tainted.
  EvictionLimiter(EvictionLimits limits, absl::Duration recovery_period)
      : limits_(limits), recovery_period_(recovery_period) {}

  // Called with all nodes once per `period`.
  void Observe(const std::vector<Observation>& nodes, absl::Time now, absl::Duration period);
  Evictions For(const Json& node) const;
  bool any_suspended() const;

 private:
  struct Zone {
    bool suspended = false;
    absl::Time next_taint = absl::InfinitePast();
  };

  const EvictionLimits limits_;
  const absl::Duration recovery_period_;
  std::map<std::string, Zone> zones_;
  std::set<std::string> allowed_;  // node names
};

}  // namespace pintle::client::controllers
