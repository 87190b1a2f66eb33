// The file in which a member keeps its last Fork, so that one that has yielded stays stopped
// (docs/formats/data-dir.md). These functions block.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/replica/timelines/fork.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

std::string ForkPath(const std::string& data_dir);
// nullopt: there was none. DATA_LOSS: the file is corrupt.
absl::StatusOr<std::optional<Fork>> ReadFork(storage::FileSystem& files,
                                             const std::string& data_dir);
absl::Status WriteFork(storage::FileSystem& files, const std::string& data_dir, const Fork& fork);

}  // namespace pintle::server::replica
