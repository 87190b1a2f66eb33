// Progress: how far a long piece of work is; called now and then, from the thread that works.
#pragma once

#include <cstdint>
#include <functional>

#include "absl/status/status.h"

namespace pintle::server::backup {

using Progress = std::function<void(const char* what, uint64_t done_bytes, uint64_t all_bytes)>;

inline void NoProgress(const char*, uint64_t, uint64_t) {}

// The same for work that can be told to end: it returns the error.
using StoppableProgress =
    std::function<absl::Status(const char* what, uint64_t done_bytes, uint64_t all_bytes)>;

}  // namespace pintle::server::backup
