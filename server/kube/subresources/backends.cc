#include "server/kube/subresources/backends.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/formats/ip_address.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/random.h"

namespace pintle::server::kube {
namespace {

StatusError InvalidProxyRequest(const RequestInfo& info) {
  return BadRequest(StrCat("invalid ", info.resource->singular, " request ", Quoted(info.name)));
}

StatusError OnlySimulated(std::string_view failure, const Json& node) {
  return BadRequest(StrCat(failure, ": pods are simulated on node ", Quoted(Name(node)),
                           ", which runs no containers"));
}

bool HasPodIp(const Json& pod, const std::string& address) {
  return StringAt(pod, {"status", "podIP"}) == address ||
         ValuesOf(At(pod, {"status", "podIPs"}), "ip").contains(address);
}

class ProxyResolver {
 public:
  ProxyResolver(const RequestInfo& info, ProxyName target, const NodeClients& clients,
                const StoreView& view)
      : info_(info), target_(std::move(target)), clients_(clients), view_(view) {}

  Result<net::HttpOrigin> Resolve() const {
    KUBE_ASSIGN_OR_RETURN(const Json object, RequireObject(view_, info_.resource->plural,
                                                           {info_.name_space, target_.name}));
    if (info_.resource->kind == "Service") return OfService(object);
    KUBE_ASSIGN_OR_RETURN(const int64_t port, PortNumber());
    if (info_.resource->kind == "Node") return OfNode(object, port);
    return OfPod(object, StringAt(object, {"status", "podIP"}),
                 port == 0 ? FirstPort(object) : port);
  }

 private:
  // 0: none is given.
  Result<int64_t> PortNumber() const {
    int64_t port = 0;
    if (target_.port.empty() || (ParseInteger(target_.port, port) && port > 0 && port <= 65535))
      return port;
    return InvalidProxyRequest(info_);
  }

  int64_t FirstPort(const Json& pod) const {
    for (const Json& container : At(pod, {"spec", "containers"})) {
      if (const Json& ports = At(container, {"ports"}); ports.is_array() && !ports.empty())
        return IntAt(ports.front(), {"containerPort"});
    }
    return target_.https ? 443 : 80;
  }

  net::HttpOrigin Anonymous(const std::string& address, int64_t port) const {
    return clients_.Anonymous(address, port, target_.https);
  }

  // A simulated pod's address is made up, and may be some machine's.
  Result<net::HttpOrigin> OfPod(const Json& pod, const std::string& address, int64_t port) const {
    const Result<Json> node =
        RequireObject(view_, "nodes", {"", StringAt(pod, {"spec", "nodeName"})});
    if (node.ok() && IsSimulatedNode(*node))
      return OnlySimulated(StrCat("no port of pod ", Quoted(Name(pod)), " is open"), *node);
    return Anonymous(address, port);
  }

  Result<net::HttpOrigin> OfNode(const Json& node, int64_t port) const {
    if (IsSimulatedNode(node)) return OnlySimulated("no kubelet is available", node);
    KUBE_ASSIGN_OR_RETURN(net::HttpOrigin kubelet, clients_.Kubelet(node));
    if (port == 0 || port == kubelet.port) return kubelet;
    return Anonymous(kubelet.host, port);
  }

  Result<std::string> ServicePortName(const Json& service) const {
    int64_t number = 0;
    if (!ParseInteger(target_.port, number)) return target_.port;
    for (const Json& port : At(service, {"spec", "ports"})) {
      if (IntAt(port, {"port"}) == number) return StringAt(port, {"name"});
    }
    return ServiceUnavailable(
        StrCat("no service port ", number, " found for service ", Quoted(target_.name)));
  }

  // Only pods count: whoever may write Endpoints could name any address.
  Result<net::HttpOrigin> OfService(const Json& service) const {
    KUBE_ASSIGN_OR_RETURN(const std::string port_name, ServicePortName(service));
    const Result<Json> endpoints =
        RequireObject(view_, "endpoints", {info_.name_space, target_.name});
    std::vector<std::pair<const Json*, int64_t>> ready;
    const Json none;
    for (const Json& subset : At(endpoints.ok() ? *endpoints : none, {"subsets"})) {
      const Json& ports = At(subset, {"ports"});
      const auto port = std::find_if(ports.begin(), ports.end(), [&](const Json& each) {
        return StringAt(each, {"name"}) == port_name;
      });
      if (port == ports.end()) continue;
      for (const Json& address : At(subset, {"addresses"}))
        ready.emplace_back(&address, IntAt(*port, {"port"}));
    }
    constexpr size_t kMaxPodsTried = 100;
    const size_t first = ready.empty() ? 0 : RandomBelow(ready.size());
    for (size_t i = 0; i < std::min(ready.size(), kMaxPodsTried); ++i) {
      const auto& [address, port] = ready[(first + i) % ready.size()];
      const Json& reference = At(*address, {"targetRef"});
      if (StringAt(reference, {"kind"}) != "Pod" ||
          StringAt(reference, {"namespace"}) != info_.name_space)
        continue;
      const Result<Json> pod =
          RequireObject(view_, "pods", {info_.name_space, StringAt(reference, {"name"})});
      const std::string ip = StringAt(*address, {"ip"});
      if (pod.ok() && HasPodIp(*pod, ip)) return OfPod(*pod, ip, port);
    }
    return ServiceUnavailable(StrCat("no endpoints available for service ", Quoted(info_.name)));
  }

  const RequestInfo& info_;
  const ProxyName target_;
  const NodeClients& clients_;
  const StoreView& view_;
};

}  // namespace

Result<Json> RequireObject(const StoreView& view, std::string_view plural, const ObjectKey& key) {
  const Resource& resource = *FindResource("", "v1", plural);
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found, ReadObject(view, resource, key));
  if (!found) return NotFound(resource, key.name);
  return std::move(found->object);
}

Result<std::string> ChooseContainer(const Json& pod, const std::string& requested) {
  const Json& containers = At(pod, {"spec", "containers"});
  if (requested.empty() && containers.is_array() && containers.size() == 1)
    return StringAt(containers.front(), {"name"});
  std::vector<std::string> names;
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    for (const Json& container : At(pod, {"spec", list}))
      names.push_back(StringAt(container, {"name"}));
  }
  if (requested.empty())
    return BadRequest(StrCat("a container name must be specified for pod ", Name(pod),
                             ", choose one of: [", Join(names, " "), "]"));
  if (std::ranges::count(names, requested) > 0) return requested;
  return BadRequest(StrCat("container ", requested, " is not valid for pod ", Name(pod)));
}

Result<Json> RealNodeOf(const Json& pod, const StoreView& view, std::string_view failure) {
  const std::string name = StringAt(pod, {"spec", "nodeName"});
  if (name.empty()) return BadRequest(StrCat("pod ", Name(pod), " does not have a host assigned"));
  KUBE_ASSIGN_OR_RETURN(Json node, RequireObject(view, "nodes", {"", name}));
  if (IsSimulatedNode(node)) return OnlySimulated(failure, node);
  return node;
}

std::optional<ProxyName> ProxyName::Parse(std::string_view text) {
  std::vector<std::string_view> parts = Split(text, ':');
  ProxyName parsed;
  if (parts.size() == 3) {
    if (!parts[0].empty() && parts[0] != "http" && parts[0] != "https") return std::nullopt;
    parsed.https = parts[0] == "https";
    parts.erase(parts.begin());
  }
  if (parts.size() > 2 || parts[0].empty()) return std::nullopt;
  parsed.name = parts[0];
  if (parts.size() == 2) parsed.port = parts[1];
  return parsed;
}

bool IsProxyableAddress(std::string_view address) {
  std::optional<IpAddress> parsed = IpAddress::Parse(address);
  return parsed && !parsed->is_v4_mapped() && parsed->is_global_unicast();
}

Result<net::HttpOrigin> ProxyBackend(const RequestInfo& info, const NodeClients& clients,
                                     const StoreView& view) {
  std::optional<ProxyName> target = ProxyName::Parse(info.name);
  if (!target) return InvalidProxyRequest(info);
  KUBE_ASSIGN_OR_RETURN(net::HttpOrigin backend,
                        ProxyResolver(info, *std::move(target), clients, view).Resolve());
  if (!IsProxyableAddress(backend.host)) return BadRequest("address not allowed");
  return backend;
}

}  // namespace pintle::server::kube
