// The member's certificates that are made from its keyring.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Makes and renews them; nothing without a keyring. `service_address`: under which pods reach the
// Kubernetes API; empty in a program that has none. Errors: one line for the operator.
absl::Status KeepKeyringCertificates(const Config& config, const std::string& service_address);

}  // namespace pintle::server
