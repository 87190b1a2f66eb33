#include "client/controllers/scheduler/scheduling.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/controllers/framework/taints.h"
#include "client/controllers/scheduler/matching.h"
#include "client/controllers/scheduler/pod_affinity.h"
#include "client/controllers/scheduler/topology_spread.h"
#include "client/controllers/scheduler/volumes.h"

namespace pintle::client::controllers {
namespace {

using Reasons = std::vector<std::string>;

Amount AmountIn(const ResourceAmounts& amounts, std::string_view name) {
  const auto found = amounts.find(name);
  return found == amounts.end() ? 0 : found->second;
}

// The constraints that depend on one node alone.
class NodeFilter {
 public:
  explicit NodeFilter(const Json& pod)
      : pod_(pod), requests_(PodRequests(pod)), ports_(HostPortsOf(pod)) {}

  Reasons Reject(const NodeState& node) const {
    if (Bool(*node.object, "spec.unschedulable") &&
        !ToleratesTaint(pod_, {{"key", kTaintUnschedulable}, {"effect", "NoSchedule"}})) {
      return {"node(s) were unschedulable"};
    }
    if (!ToleratesNode(pod_, node)) return {"node(s) had untolerated taint(s)"};
    if (!MatchesNodeAffinity(pod_, node))
      return {"node(s) didn't match Pod's node affinity/selector"};
    if (!node.ready) return {"node(s) were not ready"};
    const auto conflicts = [&](const auto& entry) {
      return PortsConflict(ports_, entry.second.ports);
    };
    if (!ports_.empty() && std::ranges::any_of(node.pods, conflicts)) {
      return {"node(s) didn't have free ports for the requested pod ports"};
    }
    return Shortages(node);
  }

 private:
  Reasons Shortages(const NodeState& node) const {
    Reasons reasons;
    if ((std::ssize(node.pods) + 1) * 1000 > AmountIn(node.allocatable, "pods"))
      reasons.emplace_back("Too many pods");
    for (const auto& [name, amount] : requests_) {
      if (amount > 0 &&
          AmountIn(node.requested, name) + amount > AmountIn(node.allocatable, name)) {
        reasons.push_back("Insufficient " + name);
      }
    }
    return reasons;
  }

  const Json& pod_;
  const ResourceAmounts requests_;
  const std::vector<HostPort> ports_;
};

// The constraints that depend on other objects. Making it may take a pass over all pods.
class ClusterFilter {
 public:
  ClusterFilter(const Json& pod, const ClusterState& cluster)
      : pod_(pod), volumes_(pod, cluster), spread_(pod, cluster), affinity_(pod, cluster) {}

  // Why no node will do, or empty.
  std::string Blocked() const {
    if (!Array(pod_, "spec.resourceClaims").empty())
      return "pod has resource claims, which need kube-scheduler";
    return volumes_.blocked();
  }

  std::string_view Reject(const NodeState& node) const {
    std::string_view reason = volumes_.Reject(node);
    if (reason.empty()) reason = spread_.Reject(node);
    return reason.empty() ? affinity_.Reject(node) : reason;
  }

 private:
  const Json& pod_;
  const VolumeFilter volumes_;
  const TopologySpreadFilter spread_;
  const PodAffinityFilter affinity_;
};

auto RankOf(const NodeState& node, std::string_view controller) {
  const auto same = node.pods_by_controller.find(controller);
  return std::tuple(same == node.pods_by_controller.end() ? 0 : same->second, node.pods.size(),
                    AmountIn(node.requested, "cpu"));
}

std::string SummaryOf(const std::map<std::string, int>& nodes_by_reason) {
  Reasons parts;
  for (const auto& [reason, count] : nodes_by_reason)
    parts.push_back(absl::StrCat(count, " ", reason));
  std::sort(parts.begin(), parts.end());
  return absl::StrJoin(parts, ", ");
}

}  // namespace

Placement PlacePod(const Json& pod, const ClusterState& cluster) {
  const NodeFilter node_filter(pod);
  const ClusterFilter cluster_filter(pod, cluster);
  const std::string blocked = cluster_filter.Blocked();
  const std::string_view controller = Str(ControllerRef(pod), "uid");
  std::map<std::string, int> nodes_by_reason;
  const NodeState* best = nullptr;
  decltype(RankOf(*best, controller)) best_rank;
  int nodes = 0;
  cluster.ForEachNode([&](const NodeState& node) {
    ++nodes;
    if (!blocked.empty()) return;
    if (best != nullptr && RankOf(node, controller) >= best_rank) return;
    Reasons reasons = node_filter.Reject(node);
    if (reasons.empty()) {
      if (const std::string_view reason = cluster_filter.Reject(node); !reason.empty())
        reasons.emplace_back(reason);
    }
    for (const std::string& reason : reasons) ++nodes_by_reason[reason];
    if (!reasons.empty()) return;
    best = &node;
    best_rank = RankOf(node, controller);
  });
  if (best != nullptr) return {.node = KeyOf(*best->object)};
  if (nodes == 0) return {.message = "no nodes available to schedule pods"};
  return {.message = absl::StrCat("0/", nodes, " nodes are available: ",
                                  blocked.empty() ? SummaryOf(nodes_by_reason) : blocked, ".")};
}

bool FitsOn(const Json& pod, const NodeState& node, const ClusterState& cluster) {
  if (!NodeFilter(pod).Reject(node).empty()) return false;
  const ClusterFilter filter(pod, cluster);
  return filter.Blocked().empty() && filter.Reject(node).empty();
}

}  // namespace pintle::client::controllers
