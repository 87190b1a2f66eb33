// NodeClients: how this member reaches kubelets and pods.
//
// Owner: FaceContext. Threads: any.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/client/http_pool.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/handlers/options.h"

namespace pintle::server::kube {

class NodeClients {
 public:
  // Reads the files.
  static absl::StatusOr<NodeClients> Create(const KubeletOptions& options,
                                            const net::HttpProxy& proxy = {});

  // Presents the member's client certificate. `skip_verify`: also if a CA is configured.
  Result<net::HttpOrigin> Kubelet(const Json& node, bool skip_verify = false) const;

  // For whatever else the proxies lead to. It presents no certificate, and verifies none, as there
  // is no CA for pods.
  net::HttpOrigin Anonymous(const std::string& address, int64_t port, bool https) const {
    return {.host = address,
            .port = static_cast<uint16_t>(port),
            .tls = https ? anonymous_ : nullptr,
            .proxy = proxy_};
  }

 private:
  std::vector<std::string> address_types_;
  net::HttpProxy proxy_;
  std::shared_ptr<net::TlsPolicy> kubelet_, unverified_kubelet_, anonymous_;
};

// Set by `pintle controllers --simulated-nodes`.
bool IsSimulatedNode(const Json& node);

}  // namespace pintle::server::kube
