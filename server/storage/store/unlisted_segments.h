// Segment files that the manifest does not list. A crash leaves some. But if the manifest is
// outdated or has lost commits, they may be the only copy of their records.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/types.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"

namespace pintle::server::storage {

// By file number, the last record of its intact blocks: zero if it has none, and kv::kLastRevision
// if the file cannot be read.
absl::StatusOr<std::map<uint64_t, kv::Revision>> FindUnlistedSegments(FileSystem& files,
                                                                      const std::string& directory,
                                                                      const Segments& segments);

// The same by path, for a store that is not open. None without a readable manifest.
absl::StatusOr<std::map<std::string, kv::Revision>> UnlistedSegmentsIn(
    FileSystem& files, const std::string& directory);

// Whether `store` reads the same for each record of the file, or has compacted it. If the file
// `was_ahead` of the store, one equal record has to show that both have the same history.
bool IsRedundantSegment(FileSystem& files, const std::string& path, const kv::BackendReader& store,
                        bool was_ahead);

inline constexpr char kSetAsideSegment[] = "set-aside-segment";  // and a number after the first

// Moves it out of the store's directory, with a warning.
absl::Status SetAsideSegment(FileSystem& files, const std::string& path);

}  // namespace pintle::server::storage
