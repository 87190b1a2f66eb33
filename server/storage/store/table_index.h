// Rebuilds the index of a LevelDB table from its data blocks. Without it, one bad bit in the index
// or the footer would cost the whole segment. Layout: LevelDB's doc/table_format.md. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "server/storage/store/segment.h"
#include "server/storage/store/table_block.h"

namespace pintle::server::storage {

// The intact blocks in `file`, and a lost one wherever records may be missing before one of them.
std::vector<BlockPlace> RebuildTableIndex(std::string_view file, const SegmentInfo& info);

// Needs neither the index nor the manifest.
void VisitIntactRecords(std::string_view file, const VisitRecord& visit);

// Whether `file` ends with an undamaged footer that leads to an undamaged index.
bool HasIntactIndex(std::string_view file);

}  // namespace pintle::server::storage
