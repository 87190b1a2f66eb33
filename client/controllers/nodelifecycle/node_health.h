// What a node's silence or word means for the node and its pods: conditions, taints, evictions.
//
// Pure. Source: kube-controller-manager, pkg/controller/nodelifecycle.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/controllers/nodelifecycle/eviction_limiter.h"

namespace pintle::client::controllers {

// Where a node renews its Lease.
inline constexpr const char* kNodeLeaseNamespace = "kube-node-lease";

// The conditions of a node that has not been heard of: Ready and its kin become Unknown. Nothing if
// they are already.
std::optional<Json> ConditionsWhenSilent(const Json& node, absl::Time now);

// Whether the node has the NoExecute taint not-ready or unreachable.
bool HasEvictionTaint(const Json& node);

// The node's taints as its state asks for: NoSchedule for each of StateTaintKeys, and NoExecute
// while it is not Ready, as far as `evictions` allows. Other taints are kept. Nothing if they are
// right already.
std::optional<Json> TaintsFor(const Json& node, Evictions evictions, absl::Time now);

// When each NoExecute taint of the node began, by key. `kubectl taint` sets no timeAdded, so such a
// taint keeps its time from `known` or begins now.
using TaintTimes = std::map<std::string, absl::Time>;
TaintTimes NoExecuteTimes(const Json& node, const TaintTimes& known, absl::Time now);

// When a pod must leave a node with these taints: InfinitePast() now, InfiniteFuture() never.
// A toleration runs from the taint's time or the pod's arrival, whichever is later.
// A pod that says nothing about unreachable/not-ready, or what admission says for it (300 s), stays
// `default_toleration`.
absl::Time EvictionTime(const Json& pod, const Json& node, const TaintTimes& times,
                        absl::Duration default_toleration);

}  // namespace pintle::client::controllers
