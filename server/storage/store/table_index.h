// Rebuilds the index of a LevelDB table from its data blocks. Without it, one bad bit in the index
// or the footer would cost the whole segment. Layout: LevelDB's doc/table_format.md. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::server::storage {

// An index block and a footer that, placed at `index_offset` behind `file`, make a table of the
// blocks before the first damaged one.
std::string RebuildTableIndex(std::string_view file, uint64_t index_offset);

// Whether `file` ends with an undamaged footer that leads to an undamaged index.
bool HasIntactIndex(std::string_view file);

}  // namespace pintle::server::storage
