// File helpers of `pintle envtest`. Errors are FAILED_PRECONDITION and name the file.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pintle::server::cli::envtest {

// `what`, followed by the text for errno.
absl::Status ErrnoError(const std::string& what);

// At most 1 MiB.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path);

// Atomic, because parallel test runs share the assets directory.
absl::Status ReplaceFile(const std::string& path, std::string_view content, mode_t mode);

}  // namespace pintle::server::cli::envtest
