// The encoding of a segment's blocks, and their reader. Layout: LevelDB's doc/table_format.md
// and table/block_builder.cc, and Snappy's format_description.txt. Pure; any bytes are safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "server/storage/store/snappy_decoder.h"

namespace pintle::server::storage {

inline constexpr size_t kBlockTrailerBytes = 5;   // the compression type and the checksum
inline constexpr size_t kEntriesPerRestart = 16;  // of a data block; LevelDB's default
inline constexpr size_t kTableFooterBytes = 48;

// `size` is without the trailer.
std::string BlockHandleOf(uint64_t offset, uint64_t size);
// From the handles of the meta index and the index.
std::string FooterOf(std::string handles);
uint32_t MaskedBlockCrc(std::string_view bytes);

// Of the block that `bytes` begin with, which may be damaged further on. Reads only its start.
std::optional<kv::Revision> FirstRevisionOfBlock(std::string_view bytes);
// Its size with the trailer, by the lengths within it. If it is damaged: as far as those lead,
// which may be beyond `bytes`.
uint64_t DeclaredBlockBytes(std::string_view bytes);

// `block` includes the trailer.
bool HasValidChecksum(std::string_view block);

// The entries of one block after another, each decompressed only as far as it is read.
class BlockReader {
 public:
  // `block` includes the trailer, and stays valid until the next Open. False: it is damaged.
  [[nodiscard]] bool Open(std::string_view block);
  // To the first entry, and then to each further one. False: there is none.
  [[nodiscard]] bool Next();
  // After Next has failed: whether the entries ended as they should.
  bool is_complete() const { return is_complete_; }

  std::string_view key() const { return {key_.data(), key_size_}; }
  std::string_view value() const { return value_; }

 private:
  // The block from `offset_` on, with at least `bytes` unless it ends or is malformed before.
  std::string_view Ahead(size_t bytes);

  std::string_view plain_;  // empty: the block is compressed
  SnappyDecoder decoder_;
  size_t offset_ = 0;  // of the next entry
  std::array<char, kv::RecordKeyBytes(/*tombstone=*/true)> key_{};
  size_t key_size_ = 0;
  std::string_view value_;
  bool is_complete_ = false;
};

// An entry of a table's index.
struct BlockPlace {
  kv::Revision last;  // no record of this block is newer, and those of the next one are
  uint64_t offset = 0;
  uint64_t bytes = 0;  // with the trailer; 0: the block is lost

  uint64_t end() const { return offset + bytes; }
};
// Empty: `block` is damaged, or no index of the `data_bytes` before it.
std::vector<BlockPlace> ParseIndexBlock(std::string_view block, uint64_t data_bytes);

struct BlockRecords {
  kv::RevisionSpan span;
  uint64_t count = 0;
  uint64_t bytes = 0;  // of keys and values
};
using VisitRecord = std::function<void(std::string_view key, std::string_view value)>;
// nullopt: it is damaged, or no data block.
std::optional<BlockRecords> RecordsOfBlock(std::string_view block, const VisitRecord& visit = {});

}  // namespace pintle::server::storage
