#include "server/storage/store/table_index.h"

#include <snappy.h>

#include <bit>
#include <cstdint>
#include <optional>

#include "base/byte_codec.h"
#include "base/crc32c.h"

namespace pintle::server::storage {
namespace {

constexpr size_t kBlockTrailerBytes = 5;  // the compression type and the checksum
constexpr char kPlainBlock = 0;
constexpr char kSnappyBlock = 1;
constexpr size_t kFooterHandleBytes = 40;
constexpr uint64_t kTableMagic = 0xdb4775248b80fb57;

uint32_t MaskedBlockCrc(uint32_t crc) { return std::rotr(crc, 15) + 0xa282ead8; }

// Only the index has a block's length, so look for the trailer whose checksum fits.
std::optional<size_t> FirstBlockBytes(std::string_view bytes) {
  uint32_t crc = 0;
  size_t covered = 0;
  for (size_t size = 0; size + kBlockTrailerBytes <= bytes.size(); ++size) {
    if (bytes[size] != kPlainBlock && bytes[size] != kSnappyBlock) continue;
    uint32_t stored = 0;
    base::ByteReader(bytes.substr(size + 1)).TakeFixed32(stored);
    crc = base::ExtendCrc32c(crc, bytes.substr(covered, size + 1 - covered));
    covered = size + 1;
    if (stored == MaskedBlockCrc(crc)) return size;
  }
  return std::nullopt;
}

// Empty if the block is malformed or has no keys, like the one that follows the data blocks.
std::string LastKeyOfBlock(std::string_view block, char type) {
  std::string plain;
  if (type == kSnappyBlock) {
    if (!snappy::IsValidCompressedBuffer(block.data(), block.size())) return "";
    snappy::Uncompress(block.data(), block.size(), &plain);
    block = plain;
  }
  uint32_t restarts = 0;
  if (block.size() < sizeof restarts) return "";
  base::ByteReader(block.substr(block.size() - sizeof restarts)).TakeFixed32(restarts);
  const uint64_t restart_bytes = (uint64_t{restarts} + 1) * sizeof restarts;
  if (restart_bytes > block.size()) return "";
  std::string key;
  for (base::ByteReader reader(block.substr(0, block.size() - restart_bytes)); !reader.empty();) {
    uint64_t shared = 0, rest_size = 0, value_size = 0;
    for (uint64_t* number : {&shared, &rest_size, &value_size}) reader.TakeVarint(*number);
    std::string_view rest, value;
    if (!reader.TakeBytes(rest_size, rest) || !reader.TakeBytes(value_size, value) ||
        shared > key.size())
      return "";
    key.erase(shared).append(rest);
  }
  return key;
}

std::string BlockHandleOf(uint64_t offset, uint64_t size) {
  std::string handle;
  base::AppendVarint(handle, offset);
  base::AppendVarint(handle, size);
  return handle;
}

std::string FooterOf(std::string handles) {
  handles.resize(kFooterHandleBytes);
  base::AppendFixed64(handles, kTableMagic);
  return handles;
}

}  // namespace

bool HasIntactIndex(std::string_view file) {
  constexpr size_t kBytes = kFooterHandleBytes + sizeof kTableMagic;
  if (file.size() < kBytes) return false;
  const std::string_view footer = file.substr(file.size() - kBytes);
  base::ByteReader reader(footer);
  uint64_t meta = 0, meta_bytes = 0, index = 0, index_bytes = 0;
  for (uint64_t* number : {&meta, &meta_bytes, &index, &index_bytes}) reader.TakeVarint(*number);
  return footer == FooterOf(BlockHandleOf(meta, meta_bytes) + BlockHandleOf(index, index_bytes)) &&
         index == meta + meta_bytes + kBlockTrailerBytes && index < file.size() &&
         FirstBlockBytes(file.substr(index)) == index_bytes;
}

std::string RebuildTableIndex(std::string_view file, uint64_t index_offset) {
  std::string index, restarts, previous_key;
  for (size_t offset = 0; const auto size = FirstBlockBytes(file.substr(offset));) {
    const std::string key = LastKeyOfBlock(file.substr(offset, *size), file[offset + *size]);
    if (key <= previous_key) break;
    const std::string handle = BlockHandleOf(offset, *size);
    base::AppendFixed32(restarts, static_cast<uint32_t>(index.size()));
    for (const size_t number : {size_t{0}, key.size(), handle.size()})
      base::AppendVarint(index, number);
    index.append(key).append(handle);
    previous_key = key;
    offset += *size + kBlockTrailerBytes;
  }
  index += restarts;
  base::AppendFixed32(index, static_cast<uint32_t>(restarts.size() / sizeof(uint32_t)));
  // The first handle is that of the meta blocks, which are read only for a filter.
  const std::string footer =
      FooterOf(BlockHandleOf(0, 0) + BlockHandleOf(index_offset, index.size()));
  index.push_back(kPlainBlock);
  base::AppendFixed32(index, MaskedBlockCrc(base::Crc32c(index)));
  return index + footer;
}

}  // namespace pintle::server::storage
