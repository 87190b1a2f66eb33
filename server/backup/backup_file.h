// Writes a frozen store as a backup file, which appears whole or not at all. Blocks.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "server/backup/origin.h"
#include "server/storage/file_system.h"

namespace pintle::server::backup {

// Errors: the disk's, and EtcdExport's. The free space is checked first.
absl::Status WriteBackupFile(storage::FileSystem& files,
                             std::shared_ptr<const kv::BackendReader> content, BackupOrigin origin,
                             const std::string& path);

}  // namespace pintle::server::backup
