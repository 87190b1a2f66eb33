// A kubeconfig's `exec` credential plugin, run as client-go runs it:
// client.authentication.k8s.io/v1 and v1beta1. Blocks without a limit, as a person may be logging
// in; any thread. Errors never quote the plugin's output.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/cluster_config.h"
#include "object/kubeconfig.h"

namespace pintle::client {

struct ConfigWithPlugin {
  ClusterConfig cluster;
  // Also nullopt if the user has another credential, or the server has no TLS.
  std::optional<Kubeconfig::Exec> plugin;
  std::string server_as_written;
};

// As LoadKubeconfig or, without files, LoadDefaultConfig, which both reject a plugin. Runs nothing.
absl::StatusOr<ConfigWithPlugin> LoadConfigWithPlugin(std::vector<std::string> files);

struct ExpiringConfig {
  ClusterConfig cluster;
  absl::Time expiry = absl::InfiniteFuture();  // by the wall clock
};

// The configuration with the credential of its plugin, if it has one. Call it again after the
// expiry or a 401, and use new connections then: the certificate may be another.
// UNAUTHENTICATED: the plugin gave none.
absl::StatusOr<ExpiringConfig> RunExecPlugin(const ConfigWithPlugin& config);

}  // namespace pintle::client
