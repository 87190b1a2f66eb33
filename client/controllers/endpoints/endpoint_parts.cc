#include "client/controllers/endpoints/endpoint_parts.h"

#include <optional>
#include <string>

namespace pintle::client::controllers {
namespace {

// A port number, or the pod's container port of that name and protocol.
std::optional<int64_t> ResolvePort(const Json& pod, const Json& service_port) {
  const Json& target = At(service_port, "targetPort");
  if (target.is_number_integer() && target != 0) return target.get<int64_t>();
  const auto* name = target.get_ptr<const std::string*>();
  if (name == nullptr || name->empty()) return Int(service_port, "port");
  const auto protocol = [](const Json& port) {
    const std::string_view given = Str(port, "protocol");
    return given.empty() ? std::string_view("TCP") : given;
  };
  for (const Json& container : Array(pod, "spec.containers")) {
    for (const Json& port : Array(container, "ports")) {
      if (Str(port, "name") == *name && protocol(port) == protocol(service_port)) {
        return Int(port, "containerPort");
      }
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<Json> PortsOfPod(const Json& service, const Json& pod) {
  std::vector<Json> ports;
  for (const Json& service_port : Array(service, "spec.ports")) {
    const std::optional<int64_t> number = ResolvePort(pod, service_port);
    if (!number) continue;
    const std::string_view protocol = Str(service_port, "protocol");
    Json port{{"port", *number}, {"protocol", protocol.empty() ? "TCP" : std::string(protocol)}};
    for (const char* field : {"name", "appProtocol"}) {
      if (!Str(service_port, field).empty()) port[field] = service_port[field];
    }
    ports.push_back(std::move(port));
  }
  return ports;
}

Json ReferenceTo(const Json& pod) {
  return {{"kind", "Pod"},
          {"namespace", std::string(Namespace(pod))},
          {"name", std::string(Name(pod))},
          {"uid", std::string(Uid(pod))}};
}

std::string_view HostnameWithin(const Json& service, const Json& pod) {
  return Str(pod, "spec.subdomain") == Name(service) ? Str(pod, "spec.hostname")
                                                     : std::string_view();
}

}  // namespace pintle::client::controllers
