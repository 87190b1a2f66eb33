#include "client/controllers/scheduler/host_ports.h"

#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {

std::vector<HostPort> HostPortsOf(const Json& pod) {
  std::vector<HostPort> ports;
  const char* const field = Bool(pod, "spec.hostNetwork") ? "containerPort" : "hostPort";
  const auto add = [&](const Json& container) {
    for (const Json& port : Array(container, "ports")) {
      if (Int(port, field) <= 0) continue;
      const std::string_view address = Str(port, "hostIP");
      const std::string_view protocol = Str(port, "protocol");
      ports.push_back({std::string(address == "0.0.0.0" ? "" : address),
                       std::string(protocol.empty() ? "TCP" : protocol), Int(port, field)});
    }
  };
  for (const Json& container : Array(pod, "spec.initContainers")) {
    if (IsSidecar(container)) add(container);
  }
  for (const Json& container : Array(pod, "spec.containers")) add(container);
  return ports;
}

bool PortsConflict(const std::vector<HostPort>& some, const std::vector<HostPort>& others) {
  for (const HostPort& a : some) {
    for (const HostPort& b : others) {
      const bool overlap = a.address.empty() || b.address.empty() || a.address == b.address;
      if (a.number == b.number && a.protocol == b.protocol && overlap) return true;
    }
  }
  return false;
}

}  // namespace pintle::client::controllers
