// kube-apiserver's --feature-gates, in the three classes that its flags have. Pure.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Adds warnings to `config`, and switches off the kinds of a gate that is off. INVALID_ARGUMENT,
// with the gate's name: it would change the API, and Pintle cannot follow.
absl::Status ApplyFeatureGates(const std::string& gates, Config& config);

}  // namespace pintle::server
