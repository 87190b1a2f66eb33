// ByteSource: a stream of bytes from whoever makes it to whoever reads it, neither of whom knows
// the other.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"

namespace pintle::kv {

// Gives the next bytes at each call, and none at the end.
using ByteSource = std::function<absl::StatusOr<std::string>()>;

// The key index as a file (index/index_file.h): all of it, or with `since` above 0 the keys that
// changed after that revision. Null if a compaction has removed some of those.
using IndexSource = std::function<ByteSource(int64_t since)>;

}  // namespace pintle::kv
