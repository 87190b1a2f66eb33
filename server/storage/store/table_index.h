// Rebuilds the index of a LevelDB table from its data blocks. Without it, one bad bit in the index
// or the footer would cost the whole segment. Layout: LevelDB's doc/table_format.md. Pure.
#pragma once

#include <string>
#include <string_view>

#include "server/storage/store/segment.h"

namespace pintle::server::storage {

// An index block and a footer that, placed at `info.file_bytes`, make a table of the intact blocks
// in `file`. Wherever records may be missing before one of them, reading the table fails.
std::string RebuildTableIndex(std::string_view file, const SegmentInfo& info);

// Of the intact blocks in `file`, or zero.
kv::Revision LastRevisionInTable(std::string_view file);

// Whether `file` ends with an undamaged footer that leads to an undamaged index.
bool HasIntactIndex(std::string_view file);

}  // namespace pintle::server::storage
