#include "client/controllers/nodelifecycle/eviction_limiter.h"

#include <algorithm>
#include <utility>

#include "client/controllers/framework/pod_util.h"
#include "client/controllers/nodelifecycle/node_health.h"

namespace pintle::client::controllers {
namespace {

constexpr int kMinNodesOfZoneOutage = 3;

struct NodeCensus {
  int all = 0;
  int unhealthy = 0;
  int suspect = 0;  // unhealthy or late

  void Count(const EvictionLimiter::Observation& seen) {
    if (At(*seen.node, "metadata.labels").contains("node.kubernetes.io/exclude-disruption")) return;
    const bool failed = seen.silent || !IsReady(*seen.node);
    ++all;
    unhealthy += failed ? 1 : 0;
    suspect += failed || seen.late ? 1 : 0;
  }
  bool Reaches(int count, double threshold) const {
    return count > 0 && static_cast<double>(count) / all >= threshold;
  }
  bool IsPartialOutage(int count, double threshold) const {
    return count >= kMinNodesOfZoneOutage && count < all && Reaches(count, threshold);
  }
};

std::string ZoneKeyOf(const Json& node) {
  std::string zone;
  for (const std::string level : {"region", "zone"}) {
    const std::string_view value = Label(node, "topology.kubernetes.io/" + level);
    zone.append(value.empty() ? Label(node, "failure-domain.beta.kubernetes.io/" + level) : value)
        .append("/");
  }
  return zone;
}

}  // namespace

void EvictionLimiter::Observe(const std::vector<Observation>& nodes, absl::Time now,
                              absl::Duration period) {
  NodeCensus cluster;
  std::map<std::string, NodeCensus> by_zone;
  for (const Observation& seen : nodes) {
    cluster.Count(seen);
    by_zone[ZoneKeyOf(*seen.node)].Count(seen);
  }
  const double threshold = limits_.unhealthy_threshold;
  std::erase_if(zones_, [&](const auto& entry) { return !by_zone.contains(entry.first); });
  for (const auto& [name, census] : by_zone) {
    Zone& zone = zones_[name];
    zone.suspended = cluster.Reaches(cluster.unhealthy, threshold) ||
                     census.IsPartialOutage(census.unhealthy, threshold);
    if (zone.suspended) zone.next_taint = now + recovery_period_;
    zone.next_taint = std::max(zone.next_taint, now);  // unused time is not saved up
  }
  const std::set<std::string> before = std::exchange(allowed_, {});
  for (const Observation& seen : nodes) {
    const Json& node = *seen.node;
    if (IsReady(node) && !seen.silent) continue;
    if (HasEvictionTaint(node)) continue;
    const std::string zone_name = ZoneKeyOf(node);
    Zone& zone = zones_.at(zone_name);
    const NodeCensus& census = by_zone.at(zone_name);
    if (zone.suspended || cluster.Reaches(cluster.suspect, threshold) ||
        census.IsPartialOutage(census.suspect, threshold))
      continue;
    // A node whose taint could not be written keeps its turn, and does not take every later one.
    if (!before.contains(KeyOf(node))) {
      if (limits_.nodes_per_second <= 0 || zone.next_taint >= now + period) continue;
      zone.next_taint += absl::Seconds(1 / limits_.nodes_per_second);
    }
    allowed_.insert(KeyOf(node));
  }
}

Evictions EvictionLimiter::For(const Json& node) const {
  const auto zone = zones_.find(ZoneKeyOf(node));
  if (zone != zones_.end() && zone->second.suspended) return Evictions::kSuspended;
  return allowed_.contains(KeyOf(node)) ? Evictions::kAllowed : Evictions::kDeferred;
}

bool EvictionLimiter::any_suspended() const {
  return std::ranges::any_of(zones_, [](const auto& entry) { return entry.second.suspended; });
}

}  // namespace pintle::client::controllers
