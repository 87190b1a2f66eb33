// Runs systemctl, and waits for it.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::migration {

// Returns its standard output. Its standard error is this process's.
absl::StatusOr<std::string> Systemctl(std::vector<std::string> arguments);

}  // namespace pintle::server::migration
