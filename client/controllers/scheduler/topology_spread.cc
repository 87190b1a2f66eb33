#include "client/controllers/scheduler/topology_spread.h"

#include <algorithm>

#include "client/controllers/scheduler/matching.h"
#include "object/json_selectors.h"

namespace pintle::client::controllers {
namespace {

bool IsHardSpread(const Json& constraint) {
  return Str(constraint, "whenUnsatisfiable") != "ScheduleAnyway";
}

bool CountsForSpread(const NodeState& node, const Json& pod, const Json& constraint) {
  for (const Json& any : Array(pod, "spec.topologySpreadConstraints")) {
    if (IsHardSpread(any) && node.FindLabel(Str(any, "topologyKey")) == nullptr) return false;
  }
  return (Str(constraint, "nodeAffinityPolicy") == "Ignore" || MatchesNodeAffinity(pod, node)) &&
         (Str(constraint, "nodeTaintsPolicy") != "Honor" || ToleratesNode(pod, node));
}

int64_t CountSpreadPods(const NodeState& node, std::string_view name_space, const Json& selector) {
  if (IsEmptySelector(selector)) return 0;  // as kube-scheduler does
  return std::ranges::count_if(node.pods, [&](const auto& entry) {
    const Json& pod = *entry.second.object;
    return MatchesLabelSelector(selector, At(pod, "metadata.labels")) &&
           Namespace(pod) == name_space && !Deleting(pod);
  });
}

}  // namespace

TopologySpreadFilter::TopologySpreadFilter(const Json& pod, const ClusterState& cluster) {
  for (const Json& spec : Array(pod, "spec.topologySpreadConstraints")) {
    if (!IsHardSpread(spec)) continue;
    Constraint& constraint = constraints_.emplace_back();
    constraint.topology_key = Str(spec, "topologyKey");
    const Json selector = PodSelectorOf(spec, pod);
    auto& domains = constraint.pods_by_domain;
    cluster.ForEachNode([&](const NodeState& node) {
      if (!CountsForSpread(node, pod, spec)) return;
      domains[*node.FindLabel(constraint.topology_key)] +=
          CountSpreadPods(node, Namespace(pod), selector);
    });
    int64_t fewest = 0;  // also when domains are missing: they count as empty
    if (!domains.empty() && std::ssize(domains) >= Int(spec, "minDomains")) {
      fewest = std::ranges::min_element(domains, {}, [](const auto& entry) {
                 return entry.second;
               })->second;
    }
    const bool counts_itself = MatchesLabelSelector(selector, At(pod, "metadata.labels"));
    constraint.max_pods = fewest + Int(spec, "maxSkew") - (counts_itself ? 1 : 0);
  }
}

std::string_view TopologySpreadFilter::Reject(const NodeState& node) const {
  for (const Constraint& constraint : constraints_) {
    const std::string* domain = node.FindLabel(constraint.topology_key);
    if (domain == nullptr)
      return "node(s) didn't match pod topology spread constraints (missing required label)";
    const auto pods = constraint.pods_by_domain.find(*domain);
    if (pods != constraint.pods_by_domain.end() && pods->second > constraint.max_pods) {
      return "node(s) didn't match pod topology spread constraints";
    }
  }
  return {};
}

}  // namespace pintle::client::controllers
