// Reads a stopped member's metadata from its store, and changes nothing. Blocks.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/storage/file_system.h"

namespace pintle::server {

// Those of `names` that the store has; none if it cannot be opened.
std::map<std::string_view, std::string> ReadStoredMeta(storage::FileSystem& files,
                                                       const std::string& data_dir,
                                                       const std::vector<std::string_view>& names);

}  // namespace pintle::server
