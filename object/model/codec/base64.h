// Base64 bytes, read and rewritten as Go's library does. Pure; any thread.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace pintle::model {

// Standard alphabet, padded; line breaks are cut out.
absl::Status CanonicalBase64(std::string& text);

}  // namespace pintle::model
