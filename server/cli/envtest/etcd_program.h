// envtest's etcd: runs an ordinary member in a child process, except while a kube-apiserver has
// taken it over (handover.h). Takes etcd's flags and environment variables.
//
// Call before any thread exists: it forks.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::cli::envtest {

// Runs until SIGTERM or SIGINT, and returns the exit status.
absl::StatusOr<int> RunEtcd(const std::vector<std::string>& arguments);

}  // namespace pintle::server::cli::envtest
