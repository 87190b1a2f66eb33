// File helpers of `pintle envtest`. Errors are FAILED_PRECONDITION and name the file.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace pintle::server::cli::envtest {

// `what`, followed by the text for errno.
absl::Status ErrnoError(const std::string& what);

// Atomic, because parallel test runs share the assets directory.
absl::Status ReplaceFile(const std::string& path, std::string_view content, mode_t mode);

}  // namespace pintle::server::cli::envtest
