// Reads a segment's data blocks without the table's index. Layout: LevelDB's doc/table_format.md
// and table/block_builder.cc, and Snappy's format_description.txt. Pure; any bytes are safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "kv/record/gap.h"

namespace pintle::server::storage {

inline constexpr size_t kBlockTrailerBytes = 5;  // the compression type and the checksum

// Of the block that `bytes` begin with, which may be damaged further on. Reads only its start.
std::optional<kv::Revision> FirstRevisionOfBlock(std::string_view bytes);
// Its size with the trailer, by the lengths within it. If it is damaged: as far as those lead,
// which may be beyond `bytes`.
uint64_t DeclaredBlockBytes(std::string_view bytes);

// `block` includes the trailer.
bool HasValidChecksum(std::string_view block);
void AppendBlockTrailer(std::string& plain_block);

struct BlockRecords {
  kv::RevisionSpan span;
  uint64_t count = 0;
  uint64_t bytes = 0;  // of keys and values
};
using VisitRecord = std::function<void(std::string_view key, std::string_view value)>;
// nullopt: it is damaged, or no data block.
std::optional<BlockRecords> RecordsOfBlock(std::string_view block, const VisitRecord& visit = {});

}  // namespace pintle::server::storage
