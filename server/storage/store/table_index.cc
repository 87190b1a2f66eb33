#include "server/storage/store/table_index.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/byte_codec.h"
#include "kv/record/record.h"
#include "server/storage/store/table_block.h"

namespace pintle::server::storage {
namespace {

struct FoundBlock : BlockRecords {
  uint64_t offset = 0;
  std::string_view stored;
  bool is_duplicate = false;  // so its neighbours in the file may not be its own

  uint64_t end() const { return offset + stored.size(); }
};

// After damage, any offset may begin a block. A value may contain what looks like blocks, so a run
// of them counts only if it reaches the declared end of the damaged block before it.
std::vector<FoundBlock> FindBlocks(std::string_view file, kv::RevisionSpan span) {
  std::vector<FoundBlock> blocks;
  size_t confirmed = 0;
  uint64_t expected = 0;  // where the next block should begin
  for (uint64_t offset = 0; offset <= file.size();) {
    const std::string_view rest = file.substr(offset);
    const std::optional<kv::Revision> first = FirstRevisionOfBlock(rest);
    const uint64_t size = first && span.Contains(*first) ? DeclaredBlockBytes(rest) : 0;
    const std::optional<BlockRecords> records = RecordsOfBlock(rest.substr(0, size));
    if (records && size <= rest.size() && span.Contains(records->span.last)) {
      blocks.push_back({*records, offset, rest.substr(0, size)});
      offset += size;
      if (offset < expected) continue;
      confirmed = blocks.size();
      expected = offset;
    } else {
      blocks.resize(confirmed);
      // Only there: the byte before a compressed block often reads as the start of a longer one.
      if (offset == expected) expected += size;
      ++offset;
    }
  }
  return blocks;
}

// Sorts them by revision. Of different blocks with the same revisions, none can be trusted.
std::vector<FoundBlock> WithoutOverlaps(std::vector<FoundBlock> blocks) {
  std::ranges::sort(blocks, {}, [](const FoundBlock& block) { return block.span.first; });
  std::vector<FoundBlock> kept;
  kv::Revision covered;
  for (const FoundBlock& block : blocks) {
    if (block.span.first > covered) {
      kept.push_back(block);
    } else if (!kept.empty() && kept.back().span.last >= block.span.first) {
      kept.back().is_duplicate = true;
      if (kept.back().stored != block.stored) kept.pop_back();
    }
    covered = std::max(covered, block.span.last);
  }
  return kept;
}

bool HoldAllRecords(const std::vector<FoundBlock>& blocks, const SegmentInfo& info) {
  uint64_t count = 0, bytes = 0;
  for (const FoundBlock& block : blocks) {
    count += block.count;
    bytes += block.bytes;
  }
  return count == info.records && bytes == info.record_bytes;
}

}  // namespace

bool HasIntactIndex(std::string_view file) {
  if (file.size() < kTableFooterBytes) return false;
  const std::string_view footer = file.substr(file.size() - kTableFooterBytes);
  base::ByteReader reader(footer);
  uint64_t meta = 0, meta_bytes = 0, index = 0, index_bytes = 0;
  for (uint64_t* number : {&meta, &meta_bytes, &index, &index_bytes}) reader.TakeVarint(*number);
  return footer == FooterOf(BlockHandleOf(meta, meta_bytes) + BlockHandleOf(index, index_bytes)) &&
         index == meta + meta_bytes + kBlockTrailerBytes && index < file.size() &&
         HasValidChecksum(file.substr(index, index_bytes + kBlockTrailerBytes));
}

void VisitIntactRecords(std::string_view file, const VisitRecord& visit) {
  for (const FoundBlock& block : FindBlocks(file, {{}, kv::kLastRevision}))
    RecordsOfBlock(block.stored, visit);
}

std::vector<BlockPlace> RebuildTableIndex(std::string_view file, const SegmentInfo& info) {
  std::vector<BlockPlace> index;
  const std::vector<FoundBlock> blocks = WithoutOverlaps(FindBlocks(file, {info.first, info.last}));
  const bool complete = HoldAllRecords(blocks, info);
  const FoundBlock* previous = nullptr;
  for (const FoundBlock& block : blocks) {
    const bool adjoins = previous != nullptr && previous->end() == block.offset &&
                         !previous->is_duplicate && !block.is_duplicate;
    const kv::Revision next =
        previous != nullptr ? kv::RevisionAfter(previous->span.last) : info.first;
    if (!complete && !adjoins && next < block.span.first)
      index.push_back({.last = kv::RevisionBefore(block.span.first)});
    index.push_back({block.span.last, block.offset, block.stored.size()});
    previous = &block;
  }
  return index;
}

}  // namespace pintle::server::storage
