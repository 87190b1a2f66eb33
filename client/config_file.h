// Reads kubeconfigs, tokens and the like, up to kMaxConfigFileBytes. Any thread. Errors name the
// file.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace pintle::client {

absl::StatusOr<std::string> ReadConfigFile(const std::string& path);  // without outer whitespace

}  // namespace pintle::client
