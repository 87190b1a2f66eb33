// ClusterState: the nodes and the pods on each, with what the filters need computed once.
//
// Updated one object at a time, in any order: a pod counts even while its node is unknown. No
// clock, no I/O. Owner: the Scheduler; thread: its Loop's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/api_request.h"
#include "client/controllers/scheduler/host_ports.h"
#include "client/controllers/scheduler/pod_requests.h"

namespace pintle::client::controllers {

struct PlacedPod {
  ObjectPtr object;
  ResourceAmounts requests;
  std::vector<HostPort> ports;
};

struct NodeState {
  ObjectPtr object;  // null while only pods name the node
  ResourceAmounts allocatable;
  // NoSchedule and NoExecute taints, including those that the node's conditions are about to cause.
  std::vector<Json> taints;
  bool ready = false;

  std::map<std::string, PlacedPod> pods;  // by key
  ResourceAmounts requested;
  std::set<std::string> pods_with_anti_affinity;
  std::map<std::string, int64_t, std::less<>> pods_by_controller;  // by the controller's UID

  const Json& labels() const { return At(*object, "metadata.labels"); }
  const std::string* FindLabel(std::string_view key) const;
};

class ClusterState {
 public:
  // Looks up a Namespace or a storage object; null when absent.
  using Lookup = std::function<ObjectPtr(const ResourceType&, const std::string& key)>;
  explicit ClusterState(Lookup lookup) : lookup_(std::move(lookup)) {}

  void SetNode(const ObjectPtr& node);
  void RemoveNode(const std::string& name);
  // Returns whether the change can matter to the placement of other pods.
  bool SetPod(const ObjectPtr& pod, const std::string& node);
  bool RemovePod(const std::string& key);  // returns whether it was on a node

  const std::string* NodeOfPod(const std::string& key) const;
  const NodeState& node(const std::string& name) const { return nodes_.at(name); }
  ObjectPtr Find(const ResourceType& type, const std::string& key) const {
    return lookup_(type, key);
  }

  template <typename Visit>
  void ForEachNode(const Visit& visit) const {
    for (const auto& entry : nodes_) {
      if (entry.second.object != nullptr) visit(entry.second);
    }
  }

 private:
  void DropIfUnused(const std::string& name);

  Lookup lookup_;
  std::map<std::string, NodeState> nodes_;
  std::map<std::string, std::string> node_of_pod_;
};

}  // namespace pintle::client::controllers
