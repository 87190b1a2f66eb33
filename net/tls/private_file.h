// A file for keys: whole or not there, synced, and readable by its owner only.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace pintle::net {

// Replaces what is there. FAILED_PRECONDITION: the path, and why not.
absl::Status WritePrivately(const std::string& path, std::string_view text);

}  // namespace pintle::net
