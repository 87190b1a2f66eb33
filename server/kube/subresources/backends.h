// From a pod, service or node to the address that serves it. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/client/http_pool.h"
#include "server/kube/handlers/node_clients.h"
#include "server/kube/request/request.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// Of the core API group; 404 if it is absent.
Result<Json> RequireObject(const StoreView& view, std::string_view plural, const ObjectKey& key);

// `requested`, or the pod's only container.
Result<std::string> ChooseContainer(const Json& pod, const std::string& requested);

// The node that runs `pod`. `failure` begins the error for a simulated one.
Result<Json> RealNodeOf(const Json& pod, const StoreView& view, std::string_view failure);

// "[scheme:]name[:port]"
struct ProxyName {
  std::string name;
  std::string port;  // a number, the name of a service's port, or empty
  bool https = false;

  static std::optional<ProxyName> Parse(std::string_view text);
};

// Users choose these addresses, so the member's own machine (loopback) and its cloud's metadata
// service (link-local) are off limits. So are DNS names, which could resolve to either.
bool IsProxyableAddress(std::string_view address);

Result<net::HttpOrigin> ProxyBackend(const RequestInfo& info, const NodeClients& clients,
                                     const StoreView& view);

}  // namespace pintle::server::kube
