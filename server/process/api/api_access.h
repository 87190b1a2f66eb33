// Reads the files of the API's authentication, authorization, admission and audit settings.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "server/kube/handlers/options.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Puts "--api-FLAG=PATH: " before an error.
absl::Status OfFlag(const char* flag, const std::string& path, const absl::Status& status);

// After the service account options. Errors name the flag and its file.
absl::Status SetAccessOptions(const Config& config, kube::KubeOptions& options);
// The part of that which a reload repeats.
absl::Status SetAuthentication(const ApiConfig& api, const kube::EgressSelector& egress,
                               kube::AuthenticationOptions& options);
// Of --api-authorization-config.
absl::StatusOr<std::vector<kube::AuthorizerOptions>> ReadAuthorizers(
    const ApiConfig& api, const kube::EgressSelector& egress);

}  // namespace pintle::server
