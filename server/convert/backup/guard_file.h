// Guard files: regular files under names where etcd expects a directory, so that an etcd that is
// started on Pintle's data exits instead of serving old or no data (docs/formats/data-dir.md).
//
// Only their presence matters; the text is for operators. Any thread. Errors: the disk's.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/storage/file_system.h"
#include "server/storage/layout.h"

namespace pintle::server::backup {

// Durable when it returns OK. Needs no data block, so it works on a full disk. Idempotent.
absl::Status WriteGuardFile(storage::FileSystem& files, const std::string& path);
// False for an unrelated file of that name.
bool IsGuardFile(storage::FileSystem& files, const std::string& path);

}  // namespace pintle::server::backup
