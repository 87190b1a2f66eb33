// Many requests to an archive, several at a time. Blocks. With fewer than two `threads`, none is
// started.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"

namespace pintle::server::archive {

inline constexpr size_t kParallelRequests = 16;

// Calls `work` for each number below `count`, until one fails.
absl::Status InParallel(size_t count, size_t threads, absl::FunctionRef<absl::Status(size_t)> work);

// ArchiveFiles::Check for each path. The whole fails only if the location does.
absl::StatusOr<std::vector<absl::Status>> CheckFiles(const ArchiveFiles& files,
                                                     const std::vector<std::string>& paths,
                                                     size_t threads);

}  // namespace pintle::server::archive
