#include "client/controllers/scheduler/cluster_state.h"

#include <utility>

#include "client/controllers/framework/pod_util.h"
#include "client/controllers/framework/taints.h"

namespace pintle::client::controllers {
namespace {

void CountPod(NodeState& node, const PlacedPod& pod, int sign) {
  for (const auto& [name, amount] : pod.requests) node.requested[name] += amount * sign;
  const std::string controller(Str(ControllerRef(*pod.object), "uid"));
  if (!controller.empty() && (node.pods_by_controller[controller] += sign) == 0) {
    node.pods_by_controller.erase(controller);
  }
}

bool LooksTheSame(const PlacedPod& a, const PlacedPod& b) {
  return a.requests == b.requests && Deleting(*a.object) == Deleting(*b.object) &&
         At(*a.object, "metadata.labels") == At(*b.object, "metadata.labels");
}

}  // namespace

const std::string* NodeState::FindLabel(std::string_view key) const {
  const Json& all = labels();
  const auto found = all.find(key);
  return found == all.end() ? nullptr : found->get_ptr<const std::string*>();
}

void ClusterState::SetNode(const ObjectPtr& node) {
  NodeState& state = nodes_[KeyOf(*node)];
  state.object = node;
  state.allocatable = AmountsOf(At(*node, "status.allocatable"));
  state.ready = IsReady(*node) && !Deleting(*node);
  state.taints.clear();
  for (const Json& taint : Array(*node, "spec.taints")) {
    if (Str(taint, "effect") != "PreferNoSchedule") state.taints.push_back(taint);
  }
  for (const std::string_view key : StateTaintKeys(*node)) {
    state.taints.push_back({{"key", key}, {"effect", "NoSchedule"}});
  }
}

void ClusterState::RemoveNode(const std::string& name) {
  nodes_[name].object = nullptr;
  DropIfUnused(name);
}

bool ClusterState::SetPod(const ObjectPtr& pod, const std::string& node) {
  const std::string key = KeyOf(*pod);
  PlacedPod placed{pod, PodRequests(*pod), HostPortsOf(*pod)};
  const std::string* before = NodeOfPod(key);
  const bool same =
      before != nullptr && *before == node && LooksTheSame(nodes_.at(node).pods.at(key), placed);
  RemovePod(key);
  NodeState& state = nodes_[node];
  CountPod(state, placed, 1);
  if (!At(*pod, "spec.affinity.podAntiAffinity").is_null())
    state.pods_with_anti_affinity.insert(key);
  state.pods.emplace(key, std::move(placed));
  node_of_pod_.emplace(key, node);
  return !same;
}

bool ClusterState::RemovePod(const std::string& key) {
  const auto entry = node_of_pod_.extract(key);
  if (entry.empty()) return false;
  NodeState& state = nodes_.at(entry.mapped());
  CountPod(state, state.pods.at(key), -1);
  state.pods_with_anti_affinity.erase(key);
  state.pods.erase(key);
  DropIfUnused(entry.mapped());
  return true;
}

const std::string* ClusterState::NodeOfPod(const std::string& key) const {
  const auto found = node_of_pod_.find(key);
  return found == node_of_pod_.end() ? nullptr : &found->second;
}

void ClusterState::DropIfUnused(const std::string& name) {
  const NodeState& state = nodes_.at(name);
  if (state.object == nullptr && state.pods.empty()) nodes_.erase(name);
}

}  // namespace pintle::client::controllers
