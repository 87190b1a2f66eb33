// kube-apiserver's AuthenticationConfiguration file.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/kube/authentication/options.h"

namespace pintle::server::kube {

// Adds its issuers to `options`, and sets anonymous access if the file does.
absl::Status ReadAuthenticationConfig(const std::string& path, AuthenticationOptions& options);

}  // namespace pintle::server::kube
