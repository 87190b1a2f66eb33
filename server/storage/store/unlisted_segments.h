// Segment files that the manifest does not list. A crash leaves some. But if the manifest is
// outdated or has lost commits, they may be the only copy of their records.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "kv/types.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"

namespace pintle::server::storage {

// By file number, the last record of its intact blocks: zero if it has none, and kv::kLastRevision
// if the file cannot be read.
absl::StatusOr<std::map<uint64_t, kv::Revision>> FindUnlistedSegments(FileSystem& files,
                                                                      const std::string& directory,
                                                                      const Segments& segments);

// Whether an unlisted segment may hold records after `revision`. False without a readable manifest.
bool HasUnlistedRecordsAfter(FileSystem& files, const std::string& directory, int64_t revision);

}  // namespace pintle::server::storage
