// kube-apiserver's EgressSelectorConfiguration: the proxies through which the API server reaches
// other servers. A value.
#pragma once

#include "absl/status/statusor.h"
#include "net/client/http_client.h"
#include "server/kube/request/config_object.h"

namespace pintle::server::kube {

// A proxy that is not set stands for a direct connection.
struct EgressSelector {
  static absl::StatusOr<EgressSelector> Read(const ConfigFile& origin);

  net::HttpProxy control_plane{};  // webhooks with a URL
  net::HttpProxy cluster{};        // kubelets, pods and Services
};

}  // namespace pintle::server::kube
