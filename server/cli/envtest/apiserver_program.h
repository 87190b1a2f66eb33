// envtest's kube-apiserver: takes over the member of envtest's etcd (handover.h) and serves the
// Kubernetes API from it, with the embedded controllers if PINTLE_ENVTEST_CONTROLLERS asks for
// them.
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::cli::envtest {

// Runs until SIGTERM or SIGINT, or until etcd exits. Returns the exit status.
absl::StatusOr<int> RunApiServer(const std::vector<std::string>& arguments);

void PrintApiServerHelp(std::ostream& out);

}  // namespace pintle::server::cli::envtest
