// --runtime-config: which built-in resources are served. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// `settings`: "batch/v1beta1=false", "apps/v1/daemonsets=false", "api/beta=false". The more
// specific one wins, then the later one. To switch on what Pintle does not have is an error.
absl::StatusOr<std::vector<const Resource*>> ServedResources(
    const std::vector<std::string>& settings);

}  // namespace pintle::server::kube
