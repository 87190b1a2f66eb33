// Reads the files of the API's authentication, authorization, admission and audit settings.
#pragma once

#include "absl/status/status.h"
#include "server/config/config.h"
#include "server/kube/handlers/options.h"

namespace pintle::server {

// After the service account options. Errors name the flag and its file.
absl::Status SetAccessOptions(const Config& config, kube::KubeOptions& options);

}  // namespace pintle::server
