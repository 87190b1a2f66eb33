// Writes a frozen store as a backup file, which appears whole or not at all. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/convert/backup/origin.h"
#include "server/storage/file_system.h"

namespace pintle::server::backup {

// Has `write` fill <path>.part, and renames that. An error removes it.
absl::Status WriteWholeFile(storage::FileSystem& files, const std::string& path,
                            absl::FunctionRef<absl::Status(storage::File&)> write);

// Without an origin, it is the database of an etcd member, which ends with no checksum.
// Errors: the disk's, and EtcdExport's. The free space is checked first.
absl::Status WriteBackupFile(storage::FileSystem& files,
                             std::shared_ptr<const kv::BackendReader> content,
                             std::optional<BackupOrigin> origin, const std::string& path);

}  // namespace pintle::server::backup
