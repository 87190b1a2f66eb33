// Segment files that the manifest does not list. A crash leaves some. But if the manifest is
// outdated or has lost commits, they may be the only copy of their records.
#pragma once

#include <cstdint>
#include <string>

#include "kv/types.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

// Of the file's intact blocks, or zero. kv::kLastRevision if the file cannot be read.
kv::Revision LastRevisionInFile(FileSystem& files, const std::string& path);

// Whether an unlisted segment may hold records after `revision`. False without a readable manifest.
bool HasUnlistedRecordsAfter(FileSystem& files, const std::string& directory, int64_t revision);

}  // namespace pintle::server::storage
