#include "object/model/kinds/apiserver/flow_defaults.h"

#include <utility>
#include <vector>

namespace pintle::model {
namespace {

using FlowWords = std::vector<std::string>;

Json GroupSubject(const char* name) { return {{"kind", "Group"}, {"group", {{"name", name}}}}; }
Json UserSubject(const char* name) { return {{"kind", "User"}, {"user", {{"name", name}}}}; }

Json FlowResourceRule(const FlowWords& verbs, const char* group, const FlowWords& resources,
                      bool cluster_scope) {
  Json rule = {{"verbs", verbs},
               {"apiGroups", FlowWords{group}},
               {"resources", resources},
               {"namespaces", FlowWords{"*"}}};
  if (cluster_scope) rule["clusterScope"] = true;
  return rule;
}

Json FlowPathRules(const char* verb, const FlowWords& paths) {
  return Json::array({{{"verbs", FlowWords{verb}}, {"nonResourceURLs", paths}}});
}

// `distinguisher` may be null.
Json FlowSchemaSpec(const char* level, int precedence, const char* distinguisher,
                    const std::vector<Json>& subjects, Json rule) {
  rule["subjects"] = subjects;
  Json spec = {{"priorityLevelConfiguration", {{"name", level}}},
               {"matchingPrecedence", precedence},
               {"rules", Json::array({std::move(rule)})}};
  if (distinguisher != nullptr) spec["distinguisherMethod"] = {{"type", distinguisher}};
  return spec;
}

// Without queues it rejects.
Json LimitedLevelSpec(int shares, int lendable_percent, int queues, int hand_size) {
  Json response = {{"type", queues == 0 ? "Reject" : "Queue"}};
  if (queues > 0)
    response["queuing"] = {{"queues", queues}, {"handSize", hand_size}, {"queueLengthLimit", 50}};
  return {{"type", "Limited"},
          {"limited",
           {{"nominalConcurrencyShares", shares},
            {"lendablePercent", lendable_percent},
            {"limitResponse", std::move(response)}}}};
}

FlowSpecs MakeDefaultFlowSchemas() {
  const Json all = {{"resourceRules", Json::array({FlowResourceRule({"*"}, "*", {"*"}, true)})},
                    {"nonResourceRules", FlowPathRules("*", {"*"})}};
  const Json probes = {
      {"nonResourceRules", FlowPathRules("get", {"/healthz", "/readyz", "/livez"})}};
  const Json election = {
      {"resourceRules", Json::array({FlowResourceRule({"get", "create", "update"},
                                                      "coordination.k8s.io", {"leases"}, false)})}};
  const Json heartbeats = {
      {"resourceRules",
       Json::array({FlowResourceRule({"*"}, "", {"nodes", "nodes/status"}, true),
                    FlowResourceRule({"*"}, "coordination.k8s.io", {"leases"}, false)})}};
  const std::vector<Json> everybody = {GroupSubject("system:unauthenticated"),
                                       GroupSubject("system:authenticated")};
  const auto only = [](const Json& subject) { return std::vector<Json>(1, subject); };
  const Json manager = UserSubject("system:kube-controller-manager");
  const Json scheduler = UserSubject("system:kube-scheduler");
  const Json nodes = GroupSubject("system:nodes");
  const Json system = {{"kind", "ServiceAccount"},
                       {"serviceAccount", {{"namespace", "kube-system"}, {"name", "*"}}}};
  return {
      {"exempt", FlowSchemaSpec("exempt", 1, nullptr, only(GroupSubject("system:masters")), all)},
      {"probes", FlowSchemaSpec("exempt", 2, nullptr, everybody, probes)},
      {"system-leader-election",
       FlowSchemaSpec("leader-election", 100, "ByUser", {manager, scheduler, system}, election)},
      {"system-node-high", FlowSchemaSpec("node-high", 400, "ByUser", only(nodes), heartbeats)},
      {"system-nodes", FlowSchemaSpec("system", 500, "ByUser", only(nodes), all)},
      {"kube-controller-manager",
       FlowSchemaSpec("workload-high", 800, "ByNamespace", only(manager), all)},
      {"kube-scheduler", FlowSchemaSpec("workload-high", 800, "ByNamespace", only(scheduler), all)},
      {"kube-system-service-accounts",
       FlowSchemaSpec("workload-high", 900, "ByNamespace", only(system), all)},
      {"service-accounts", FlowSchemaSpec("workload-low", 9000, "ByUser",
                                          only(GroupSubject("system:serviceaccounts")), all)},
      {"global-default", FlowSchemaSpec("global-default", 9900, "ByUser", everybody, all)},
      {"catch-all", FlowSchemaSpec("catch-all", 10000, "ByUser", everybody, all)}};
}

}  // namespace

const FlowSpecs& DefaultFlowSchemas() {
  static const FlowSpecs& specs = *new FlowSpecs(MakeDefaultFlowSchemas());
  return specs;
}

const FlowSpecs& DefaultPriorityLevels() {
  static const FlowSpecs& specs = *new FlowSpecs{
      {"exempt",
       {{"type", "Exempt"}, {"exempt", {{"nominalConcurrencyShares", 0}, {"lendablePercent", 0}}}}},
      {"leader-election", LimitedLevelSpec(10, 0, 16, 4)},
      {"node-high", LimitedLevelSpec(40, 25, 64, 6)},
      {"system", LimitedLevelSpec(30, 33, 64, 6)},
      {"workload-high", LimitedLevelSpec(40, 50, 128, 6)},
      {"workload-low", LimitedLevelSpec(100, 90, 128, 6)},
      {"global-default", LimitedLevelSpec(20, 50, 128, 6)},
      {"catch-all", LimitedLevelSpec(5, 0, 0, 0)}};
  return specs;
}

}  // namespace pintle::model
