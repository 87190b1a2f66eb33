// A kubeconfig's `exec` credential plugin, run as client-go runs it:
// client.authentication.k8s.io/v1 and v1beta1. Any thread. Errors never quote the plugin's
// standard output.
#pragma once

#include <atomic>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/cluster_config.h"
#include "object/kubeconfig.h"

namespace pintle::client {

struct ClusterConfig::Exec : Kubeconfig::Exec {
  std::string server_as_written;
};

// Whether the credential is to come from a plugin. UNAUTHENTICATED: its settings are invalid.
absl::StatusOr<bool> UsesExecPlugin(const ClusterConfig& config);

struct ExpiringConfig {
  ClusterConfig cluster;
  absl::Time expiry = absl::InfiniteFuture();  // by the wall clock
};

// The configuration with the credential of its plugin, if it has one. Call it again after the
// expiry or a 401, and use new connections then: the certificate may be another.
// UNAUTHENTICATED: the plugin gave none.
//
// It blocks without a limit, as a person may be logging in. A service passes `is_cancelled`: then
// the plugin is also killed after 30 s, or after 5 minutes on a terminal.
absl::StatusOr<ExpiringConfig> RunExecPlugin(const ClusterConfig& config,
                                             const std::atomic<bool>* is_cancelled = nullptr);

}  // namespace pintle::client
