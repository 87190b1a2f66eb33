#include "object/model/kinds/core/service_network.h"

#include <algorithm>
#include <map>
#include <set>

#include "object/model/document/path.h"

namespace pintle::model {
namespace {

void SetServicePortDefaults(Json& spec) {
  const auto ports = spec.find("ports");
  if (ports == spec.end()) return;
  for (Json& port : *ports) {
    if (!port.is_object()) continue;
    const Json& target = At(port, {"targetPort"});
    if (target.is_null() || target == 0 || target == "") port["targetPort"] = At(port, {"port"});
  }
}

void SetAffinityDefaults(Json& spec) {
  if (spec["sessionAffinity"] == "None") spec.erase("sessionAffinityConfig");
  if (spec["sessionAffinity"] != "ClientIP") return;
  Json& client = MakeObject(MakeObject(spec, "sessionAffinityConfig"), "clientIP");
  SetDefault(client, "timeoutSeconds", 10800);
}

std::set<int64_t> NodePortsOf(const Json& spec) {
  std::set<int64_t> numbers;
  for (const Json& port : At(spec, {"ports"})) {
    const int64_t number = IntAt(port, {"nodePort"});
    if (number != 0) numbers.insert(number);
  }
  return numbers;
}

// Node ports that the client left out: by the port's name, unless another port has it now.
void CarryOverNodePorts(Json& spec, const Json& old_spec) {
  const auto ports = spec.find("ports");
  if (ports == spec.end()) return;
  const std::set<int64_t> used = NodePortsOf(spec);
  std::map<std::string, Json> by_name;
  for (const Json& before : At(old_spec, {"ports"}))
    by_name[StringAt(before, {"name"})] = At(before, {"nodePort"});
  for (Json& port : *ports) {
    if (IntAt(port, {"nodePort"}) != 0) continue;
    const Json& before = by_name[StringAt(port, {"name"})];
    if (before.is_number() && before != 0 && !used.contains(before.get<int64_t>()))
      port["nodePort"] = before;
  }
}

// Whoever sends back what he once sent gets what was chosen for him.
void CarryOverAllocated(Json& service, const Json& old) {
  Json& spec = service["spec"];
  const Json& old_spec = At(old, {"spec"});
  if (NeedsClusterIp(service) && NeedsClusterIp(old)) {
    const std::string before = ServiceClusterIp(old);
    const bool same_list = At(spec, {"clusterIPs"}) == At(old_spec, {"clusterIPs"});
    if (ServiceClusterIp(service).empty() && !before.empty()) spec["clusterIP"] = before;
    if (At(spec, {"clusterIPs"}).empty() && !At(old_spec, {"clusterIPs"}).empty())
      spec["clusterIPs"] = At(old_spec, {"clusterIPs"});
    // A client that only knows clusterIP changes that one; the list follows.
    if (same_list && ServiceClusterIp(service) != before)
      spec["clusterIPs"] = Json::array({ServiceClusterIp(service)});
  }
  const auto gets_node_ports = [](const Json& each) {
    return ServiceType(each) == "NodePort" ||
           (NeedsNodePorts(each) && At(each, {"spec", "allocateLoadBalancerNodePorts"}) != false);
  };
  if (gets_node_ports(service) && gets_node_ports(old)) CarryOverNodePorts(spec, old_spec);
  if (NeedsHealthCheckPort(service) && NeedsHealthCheckPort(old) &&
      IntAt(spec, {"healthCheckNodePort"}) == 0)
    spec["healthCheckNodePort"] = At(old_spec, {"healthCheckNodePort"});
}

// What no longer applies and was not touched by the client goes; what he changed is for validation.
void DropUnchanged(Json& spec, const Json& old_spec, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (At(spec, {name}) == At(old_spec, {name})) spec.erase(name);
  }
}

void DropWhatTheTypeHasNot(Json& service, const Json& old) {
  Json& spec = service["spec"];
  const Json& old_spec = At(old, {"spec"});
  if (NeedsClusterIp(old) && !NeedsClusterIp(service)) {
    // The list may have followed from clusterIP alone, or does: who clears that one means both.
    const bool cleared = ServiceClusterIp(service).empty() &&
                         At(spec, {"clusterIPs"}) == At(old_spec, {"clusterIPs"});
    if (cleared || ServiceClusterIp(service) == ServiceClusterIp(old)) {
      spec.erase("clusterIP");
      spec.erase("clusterIPs");
    }
    DropUnchanged(spec, old_spec, {"ipFamilies", "ipFamilyPolicy"});
  }
  if (NeedsNodePorts(old) && !NeedsNodePorts(service)) {
    const std::set<int64_t> before = NodePortsOf(old_spec);
    const std::set<int64_t> now = NodePortsOf(spec);
    if (std::includes(before.begin(), before.end(), now.begin(), now.end()) &&
        spec.contains("ports")) {
      for (Json& port : spec["ports"]) port.erase("nodePort");
    }
  }
  if (NeedsHealthCheckPort(old) && !NeedsHealthCheckPort(service))
    DropUnchanged(spec, old_spec, {"healthCheckNodePort"});
  if (ServiceType(old) == "LoadBalancer" && ServiceType(service) != "LoadBalancer")
    DropUnchanged(spec, old_spec, {"allocateLoadBalancerNodePorts", "loadBalancerClass"});
  if (IsExternallyAccessible(old) && !IsExternallyAccessible(service))
    DropUnchanged(spec, old_spec, {"externalTrafficPolicy"});
  if (ServiceType(service) != "LoadBalancer" && service.contains("status"))
    service["status"]["loadBalancer"] = Json::object();
}

}  // namespace

std::string ServiceType(const Json& service) { return StringAt(service, {"spec", "type"}); }
std::string ServiceClusterIp(const Json& service) {
  return StringAt(service, {"spec", "clusterIP"});
}
bool IsHeadless(const Json& service) {
  return At(service, {"spec", "clusterIPs"}) == Json::array({"None"});
}
bool NeedsClusterIp(const Json& service) { return ServiceType(service) != "ExternalName"; }
bool NeedsNodePorts(const Json& service) {
  return ServiceType(service) == "NodePort" || ServiceType(service) == "LoadBalancer";
}
bool NeedsHealthCheckPort(const Json& service) {
  return ServiceType(service) == "LoadBalancer" &&
         StringAt(service, {"spec", "externalTrafficPolicy"}) == "Local";
}
bool IsExternallyAccessible(const Json& service) {
  return NeedsNodePorts(service) ||
         (ServiceType(service) == "ClusterIP" && !At(service, {"spec", "externalIPs"}).empty());
}

void SetServiceDefaults(Json& service) {
  Json& spec = MakeObject(service, "spec");
  SetAffinityDefaults(spec);
  SetServicePortDefaults(spec);
  if (IsExternallyAccessible(service)) SetDefault(spec, "externalTrafficPolicy", "Cluster");
  if (ServiceType(service) == "LoadBalancer") {
    SetDefault(spec, "allocateLoadBalancerNodePorts", true);
  }
  if (NeedsClusterIp(service)) {
    SetDefault(spec, "internalTrafficPolicy", "Cluster");
  } else {
    spec.erase("internalTrafficPolicy");
  }
  Json& balancer = MakeObject(MakeObject(service, "status"), "loadBalancer");
  if (ServiceType(service) != "LoadBalancer") return;
  ForEach(balancer, "ingress", [](Json& ingress) {
    if (!StringAt(ingress, {"ip"}).empty()) SetDefault(ingress, "ipMode", "VIP");
  });
}

void FillClusterIps(Json& service) {
  Json& spec = MakeObject(service, "spec");
  const std::string ip = ServiceClusterIp(service);
  if (!ip.empty() && At(spec, {"clusterIPs"}).empty()) spec["clusterIPs"] = Json::array({ip});
}

void CarryOverServiceNetwork(Json& service, const Json& old) {
  FillClusterIps(service);
  CarryOverAllocated(service, old);
  DropWhatTheTypeHasNot(service, old);
}

}  // namespace pintle::model
