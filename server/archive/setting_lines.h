// The lines of a key or credentials file, as any editor saves them and as web pages paste them:
// in UTF-8, trimmed, and with only ordinary spaces and quotes. Blocks; any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::archive {

absl::StatusOr<std::vector<std::string>> ReadSettingLines(const std::string& path);

}  // namespace pintle::server::archive
