// FlowRules: the FlowSchemas and PriorityLevelConfigurations of one moment, prepared for matching.
// Immutable; any thread. Source: kubernetes.io/docs/concepts/cluster-administration/flow-control.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/kube/authorization/attributes.h"
#include "server/kube/flowcontrol/seats.h"

namespace pintle::server::kube {

struct FlowSchema;
using FlowSchemaPtr = std::shared_ptr<const FlowSchema>;

// Of a stored object of either kind.
struct FlowObject {
  static FlowObject Of(const Json& object);

  std::string name, uid;
  Json spec;
  // Of a schema: what FlowRules last made of it, which the next FlowRules reuse.
  mutable FlowSchemaPtr prepared{};
};

struct FlowSchema {
  using Words = std::vector<std::string>;
  struct Target {
    Words verbs, groups, resources, namespaces, paths;
    bool cluster_scope = false;
  };
  struct Rule {
    Words users, groups;
    Words user_prefixes;  // all ServiceAccounts of a namespace
    std::vector<Target> resources, paths;
  };

  std::string name, uid;
  std::string level, level_uid;
  std::string metric_labels;
  int64_t precedence = 0;
  bool by_namespace = false;
  std::vector<Rule> rules;

  // Of its level (heartbeats.h).
  bool gathers_writes() const { return level == "node-high"; }
};

class FlowRules {
 public:
  // The mandatory objects apply whatever is stored. A schema without its level is ignored.
  // The objects are sorted by name, and no other thread uses them meanwhile.
  using Objects = std::vector<const FlowObject*>;
  FlowRules(Objects schemas, Objects levels, int64_t seats);
  // Without priorities: administrators are exempt, and all others queue in one level.
  static FlowRules Flat(int64_t seats);

  const FlowSchemaPtr& Match(const Attributes& request) const;
  const FlowSchemaPtr& exempt() const { return schemas_.front(); }
  const std::vector<FlowSchemaPtr>& schemas() const { return schemas_; }
  const std::map<std::string, LevelLimits>& levels() const { return levels_; }

 private:
  std::vector<FlowSchemaPtr> schemas_;  // in matching order: exempt first, catch-all last
  std::map<std::string, LevelLimits> levels_;
};

}  // namespace pintle::server::kube
