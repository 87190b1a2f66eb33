// The reader of settings, keys and /proc files. A file may be a pipe. Blocks; any thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace pintle::base {

inline constexpr size_t kMaxSmallFileBytes = size_t{16} << 20;

// Errors: INVALID_ARGUMENT, in Go's words: "read /etc: is a directory".
absl::StatusOr<std::string> ReadSmallFile(const std::string& path,
                                          size_t max_bytes = kMaxSmallFileBytes);

// As much as can be read, up to kMaxSmallFileBytes. For files that may be missing.
std::string ReadOrEmpty(const std::string& path);

// Whether it can be opened. Takes nothing from a pipe.
absl::Status CheckReadable(const std::string& path);

}  // namespace pintle::base
