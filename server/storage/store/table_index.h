// Rebuilds the index of a LevelDB table from its data blocks. Without it, one bad bit in the index
// or the footer would cost the whole segment. Layout: LevelDB's doc/table_format.md. Pure.
#pragma once

#include <string>
#include <string_view>

#include "server/storage/store/segment.h"
#include "server/storage/store/table_block.h"

namespace pintle::server::storage {

// An index block and a footer that, placed at `info.file_bytes`, make a table of the intact blocks
// in `file`. Wherever records may be missing before one of them, reading the table fails.
std::string RebuildTableIndex(std::string_view file, const SegmentInfo& info);

// Needs neither the index nor the manifest.
void VisitIntactRecords(std::string_view file, const VisitRecord& visit);

// Whether `file` ends with an undamaged footer that leads to an undamaged index.
bool HasIntactIndex(std::string_view file);

}  // namespace pintle::server::storage
