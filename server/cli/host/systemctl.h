// Runs systemctl, and waits for it.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::cli {

bool HasSystemd();

// Returns its standard output. Its standard error is this process's.
absl::StatusOr<std::string> Systemctl(std::vector<std::string> arguments);
// Empty if it cannot be read.
std::string UnitProperty(const std::string& unit, const std::string& name);

}  // namespace pintle::server::cli
