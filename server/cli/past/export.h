// Writes a past state as an ordinary backup file. Blocks.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/cli/past/past_source.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

// Returns the state's description. `files`: where `path` is.
absl::StatusOr<std::string> ExportState(const Past& past, const archive::Moment& moment,
                                        storage::FileSystem& files, const std::string& path);

}  // namespace pintle::server::cli
