// --runtime-config: which built-in resources are served. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// `settings`: "batch/v1beta1=false", "apps/v1/daemonsets=false", "api/beta=false". The more
// specific one wins, then the later one. To switch on a stable API that Pintle lacks is an error.
// `warnings`, which may be null, get the alpha and beta ones.
absl::StatusOr<std::vector<const Resource*>> ServedResources(
    const std::vector<std::string>& settings, std::vector<std::string>* warnings = nullptr);

}  // namespace pintle::server::kube
