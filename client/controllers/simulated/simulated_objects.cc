#include "client/controllers/simulated/simulated_objects.h"

#include <cstdio>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/architecture.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

// A condition that keeps its lastTransitionTime while its status stays.
Json Condition(const Json& current, const char* type, const char* status, const char* reason,
               std::string_view message, absl::Time now) {
  const Json& before = FindCondition(current, type);
  const bool same = Str(before, "status") == status;
  Json condition{
      {"type", type},
      {"status", status},
      {"lastTransitionTime", same ? std::string(Str(before, "lastTransitionTime")) : Rfc3339(now)}};
  if (*reason != '\0') condition["reason"] = reason;
  if (!message.empty()) condition["message"] = std::string(message);
  // Conditions are sent in a merge patch, where only a null removes a field.
  for (const char* field : {"reason", "message"}) {
    if (before.contains(field) && !condition.contains(field)) condition[field] = nullptr;
  }
  return condition;
}

Json Resources() {
  return {{"cpu", "16"}, {"memory", "64Gi"}, {"ephemeral-storage", "100Gi"}, {"pods", "110"}};
}

const Json& ContainerStatus(const Json& pod, const char* list, std::string_view name) {
  static const Json& none = *new Json();
  for (const Json& status : Array(At(pod, "status"), list)) {
    if (Str(status, "name") == name) return status;
  }
  return none;
}

bool RunsItsImage(const Json& pod, const char* list, const Json& container) {
  const Json& status = ContainerStatus(pod, list, Str(container, "name"));
  return Str(status, "image") == Str(container, "image");
}

// Why the pod's readiness gates keep it from being ready, as a kubelet words it; empty if they
// pass.
std::string ClosedGates(const Json& pod) {
  std::vector<std::string> reasons;
  for (const Json& gate : Array(pod, "spec.readinessGates")) {
    const std::string type(Str(gate, "conditionType"));
    const Json& condition = FindCondition(At(pod, "status.conditions"), type);
    if (condition.is_null()) {
      reasons.push_back(absl::StrCat("corresponding condition of pod readiness gate \"", type,
                                     "\" does not exist."));
    } else if (Str(condition, "status") != "True") {
      reasons.push_back(absl::StrCat("the status of pod readiness gate \"", type,
                                     "\" is not \"True\", but ",
                                     std::string(Str(condition, "status"))));
    }
  }
  return absl::StrJoin(reasons, ", ");
}

// The statuses of `list`, with every running container terminated.
Json TerminatedContainers(const Json& pod, const char* list, int exit_code, absl::Time now) {
  Json statuses = Array(At(pod, "status"), list);
  for (Json& status : statuses) {
    if (At(status, "state.running").is_null()) continue;
    status["ready"] = false;
    status["started"] = false;
    status["state"] = {{"terminated",
                        {{"exitCode", exit_code},
                         {"reason", exit_code == 0 ? "Completed" : "Error"},
                         {"startedAt", std::string(Str(status, "state.running.startedAt"))},
                         {"finishedAt", Rfc3339(now)},
                         {"containerID", std::string(Str(status, "containerID"))}}}};
  }
  return statuses;
}

Json RunningContainer(const Json& pod, const char* list, const Json& container, absl::Time now) {
  const std::string name(Str(container, "name"));
  const std::string image(Str(container, "image"));
  const Json& before = ContainerStatus(pod, list, name);
  const bool same = Str(before, "image") == image;
  std::string since(Str(before, "state.running.startedAt"));
  if (!same || since.empty()) since = Rfc3339(now);
  const int64_t restarts = Int(before, "restartCount") + (before.is_null() || same ? 0 : 1);
  return {{"name", name},
          {"image", image},
          {"imageID", "simulated://" + image},
          {"containerID", absl::StrCat("simulated://", std::string(Uid(pod)), "/", name)},
          {"ready", true},
          {"started", true},
          {"restartCount", restarts},
          {"state", {{"running", {{"startedAt", since}}}}}};
}

Json FinishedInitContainer(const Json& pod, const Json& container, absl::Time now) {
  const std::string name(Str(container, "name"));
  const Json& before = ContainerStatus(pod, "initContainerStatuses", name);
  if (!before.is_null()) return before;
  const std::string when = Rfc3339(now);
  return {
      {"name", name},
      {"image", std::string(Str(container, "image"))},
      {"imageID", absl::StrCat("simulated://", std::string(Str(container, "image")))},
      {"ready", true},
      {"restartCount", 0},
      {"state",
       {{"terminated",
         {{"exitCode", 0}, {"reason", "Completed"}, {"startedAt", when}, {"finishedAt", when}}}}}};
}

}  // namespace

std::string NodeAddress(int index) {
  return absl::StrCat("10.200.", index / 256, ".", index % 256);
}

std::string PodAddress(int index, int host) {
  return absl::StrCat("10.", 244 + index / 256, ".", index % 256, ".", host);
}

int IndexOfRange(const Json& node) {
  const std::string range(Str(node, "spec.podCIDR"));
  int high = 0;
  int low = 0;
  if (std::sscanf(range.c_str(), "10.%d.%d.0/24", &high, &low) != 2 || high < 244) return 0;
  return (high - 244) * 256 + low;
}

Json SimulatedNode(const SimulatedNodeIdentity& identity, absl::Time now) {
  const std::string range = absl::StrCat(PodAddress(identity.index, 0), "/24");
  Json node;
  node["metadata"] = {{"name", identity.name},
                      {"labels",
                       {{"kubernetes.io/hostname", identity.name},
                        {"kubernetes.io/os", "linux"},
                        {"kubernetes.io/arch", base::kArchitecture},
                        {"beta.kubernetes.io/os", "linux"},
                        {"beta.kubernetes.io/arch", base::kArchitecture}}},
                      {"annotations", {{std::string(kSimulatedAnnotation), "true"}}}};
  node["spec"] = {{"podCIDR", range}, {"podCIDRs", Json::array({range})}};
  node["status"] = SimulatedNodeStatus(identity, Json(), now);
  return node;
}

Json SimulatedNodeStatus(const SimulatedNodeIdentity& identity, const Json& current,
                         absl::Time now) {
  const Json& conditions = At(current, "status.conditions");
  Json told = Json::array();
  const auto add = [&](const char* type, const char* status, const char* reason,
                       const char* message) {
    Json condition = Condition(conditions, type, status, reason, message, now);
    condition["lastHeartbeatTime"] = Rfc3339(now);
    told.push_back(std::move(condition));
  };
  add("MemoryPressure", "False", "SimulatedHasSufficientMemory",
      "simulated node: no memory is used");
  add("DiskPressure", "False", "SimulatedHasNoDiskPressure", "simulated node: no disk is used");
  add("PIDPressure", "False", "SimulatedHasSufficientPID", "simulated node: no process runs");
  add("Ready", "True", "SimulatedReady", "simulated node: pods run no containers");
  return {
      {"capacity", Resources()},
      {"allocatable", Resources()},
      {"conditions", std::move(told)},
      {"addresses", Json::array({{{"type", "InternalIP"}, {"address", NodeAddress(identity.index)}},
                                 {{"type", "Hostname"}, {"address", identity.name}}})},
      {"daemonEndpoints", {{"kubeletEndpoint", {{"Port", 0}}}}},
      {"nodeInfo",
       {{"machineID", "simulated"},
        {"systemUUID", "simulated"},
        {"bootID", "simulated"},
        {"kernelVersion", "simulated"},
        {"osImage", "simulated (no machine)"},
        {"containerRuntimeVersion", "simulated://0"},
        {"kubeletVersion", identity.version},
        {"kubeProxyVersion", identity.version},
        {"operatingSystem", "linux"},
        {"architecture", base::kArchitecture}}}};
}

bool NeedsRunning(const Json& pod) {
  if (IsFinished(pod)) return false;
  if (Str(pod, "status.phase") != "Running" || Str(pod, "status.podIP").empty()) return true;
  const std::string closed = ClosedGates(pod);
  if (IsReady(pod) != closed.empty()) return true;
  const Json& ready = FindCondition(At(pod, "status.conditions"), "Ready");
  if (!closed.empty() && Str(ready, "message") != closed) return true;
  for (const Json& container : Array(pod, "spec.containers")) {
    if (!RunsItsImage(pod, "containerStatuses", container)) return true;
  }
  for (const Json& container : Array(pod, "spec.initContainers")) {
    if (IsSidecar(container) && !RunsItsImage(pod, "initContainerStatuses", container)) return true;
  }
  return false;
}

Json FinishedStatus(const Json& pod, int exit_code, absl::Time now) {
  const Json& conditions = At(pod, "status.conditions");
  const char* reason = exit_code == 0 ? "PodCompleted" : "PodFailed";
  Json status{
      {"phase", exit_code == 0 ? "Succeeded" : "Failed"},
      {"conditions",
       Json::array({Condition(conditions, "Initialized", "True", "", "", now),
                    Condition(conditions, "Ready", "False", reason, kSimulatedMessage, now),
                    Condition(conditions, "ContainersReady", "False", reason, "", now),
                    Condition(conditions, "PodScheduled", "True", "", "", now)})},
      {"containerStatuses", TerminatedContainers(pod, "containerStatuses", exit_code, now)}};
  // Sidecars are stopped after the main containers and do not decide the outcome.
  Json init_containers = TerminatedContainers(pod, "initContainerStatuses", 0, now);
  if (!init_containers.empty()) status["initContainerStatuses"] = std::move(init_containers);
  return status;
}

Json RunningStatus(const Json& pod, const std::string& node_address, const std::string& pod_address,
                   absl::Time now) {
  const Json& conditions = At(pod, "status.conditions");
  std::string started(Str(pod, "status.startTime"));
  if (started.empty()) started = Rfc3339(now);
  Json status{{"phase", "Running"},
              {"message", std::string(kSimulatedMessage)},
              {"hostIP", node_address},
              {"podIP", pod_address},
              {"podIPs", Json::array({{{"ip", pod_address}}})},
              {"startTime", started}};
  const std::string closed = ClosedGates(pod);
  status["conditions"] = Json::array(
      {Condition(conditions, "Initialized", "True", "", "", now),
       closed.empty()
           ? Condition(conditions, "Ready", "True", "", kSimulatedMessage, now)
           : Condition(conditions, "Ready", "False", "ReadinessGatesNotReady", closed, now),
       Condition(conditions, "ContainersReady", "True", "", "", now),
       Condition(conditions, "PodScheduled", "True", "", "", now)});
  Json containers = Json::array();
  for (const Json& container : Array(pod, "spec.containers")) {
    containers.push_back(RunningContainer(pod, "containerStatuses", container, now));
  }
  status["containerStatuses"] = std::move(containers);
  Json init_containers = Json::array();
  for (const Json& container : Array(pod, "spec.initContainers")) {
    init_containers.push_back(IsSidecar(container)
                                  ? RunningContainer(pod, "initContainerStatuses", container, now)
                                  : FinishedInitContainer(pod, container, now));
  }
  if (!init_containers.empty()) status["initContainerStatuses"] = std::move(init_containers);
  return status;
}

}  // namespace pintle::client::controllers
