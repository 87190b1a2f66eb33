#include "server/storage/store/table_block.h"

#include <snappy.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "kv/record/record.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kEntriesPerRestart = 16;  // LevelDB's default

// Its first key shares no bytes, while Snappy begins with a length.
bool IsPlainBlock(std::string_view bytes) { return bytes.starts_with('\0'); }

uint32_t MaskedBlockCrc(std::string_view bytes) {
  return std::rotr(base::Crc32c(bytes), 15) + 0xa282ead8;
}

struct BlockEntry {
  uint64_t shared = 0;
  std::string_view key_rest;
  uint64_t value_bytes = 0;

  // Up to the value. False also at the restart points, which begin with zeros.
  bool Take(base::ByteReader& reader) {
    constexpr uint64_t kMaxKey = kv::RecordKeyBytes(/*tombstone=*/true);
    uint64_t rest = 0;
    return reader.TakeVarint(shared) && reader.TakeVarint(rest) && shared < kMaxKey && rest > 0 &&
           rest <= kMaxKey - shared && reader.TakeVarint(value_bytes) &&
           value_bytes <= UINT32_MAX && reader.TakeBytes(rest, key_rest);
  }
};

struct SnappyElement {
  uint64_t length = 0;
  uint64_t distance = 0;  // 0: a literal

  // Up to a literal's bytes. `produced`: the output so far.
  bool Take(base::ByteReader& reader, uint64_t produced) {
    const auto number = [&reader](size_t size) {
      uint64_t value = 0;
      if (std::string_view bytes; reader.TakeBytes(size, bytes))
        std::memcpy(&value, bytes.data(), size);
      return value;
    };
    constexpr uint64_t kMaxLengthInTag = 60;
    const uint64_t tag = number(1), kind = tag & 3;
    *this = {.length = (tag >> 2) + 1};
    if (kind == 0) {
      if (length > kMaxLengthInTag) length = number(length - kMaxLengthInTag) + 1;
      return reader.ok();
    }
    distance = number(size_t{1} << (kind - 1));
    if (kind == 1) *this = {((tag >> 2) & 7) + 4, (tag >> 5) << 8 | distance};
    return reader.ok() && distance > 0 && distance <= produced;
  }
};

using BlockHead = std::array<char, 25>;  // three lengths and a record's key

std::string_view UncompressHead(std::string_view bytes, BlockHead& head) {
  base::ByteReader reader(bytes);
  uint64_t total = 0;
  reader.TakeVarint(total);
  size_t size = 0;
  for (SnappyElement element; size < head.size() && element.Take(reader, size);) {
    const size_t end = std::min<uint64_t>(head.size(), size + element.length);
    if (element.distance > 0) {
      for (; size < end; ++size) head[size] = head[size - element.distance];
    } else if (std::string_view literal; reader.TakeBytes(end - size, literal)) {
      size += literal.copy(&head[size], literal.size());
    }
  }
  return {head.data(), size};
}

}  // namespace

std::optional<kv::Revision> FirstRevisionOfBlock(std::string_view bytes) {
  BlockHead head{};
  base::ByteReader reader(IsPlainBlock(bytes) ? bytes : UncompressHead(bytes, head));
  BlockEntry entry;
  if (!entry.Take(reader) || entry.shared != 0) return std::nullopt;
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(entry.key_rest);
  return id ? std::optional(id->revision) : std::nullopt;
}

uint64_t DeclaredBlockBytes(std::string_view bytes) {
  base::ByteReader reader(bytes);
  uint64_t end = 0;
  const auto skip = [&](uint64_t size) {
    end = bytes.size() - reader.rest().size() + size;
    std::string_view skipped;
    reader.TakeBytes(size, skipped);
  };
  if (IsPlainBlock(bytes)) {
    uint64_t entries = 0;
    for (BlockEntry entry; entry.Take(reader); ++entries) skip(entry.value_bytes);
    const uint64_t restarts = (entries + kEntriesPerRestart - 1) / kEntriesPerRestart;
    return end + (restarts + 1) * sizeof(uint32_t) + kBlockTrailerBytes;
  }
  uint64_t total = 0, produced = 0;
  reader.TakeVarint(total);
  for (SnappyElement element; element.Take(reader, produced) && element.length <= total - produced;
       produced += element.length)
    skip(element.distance == 0 ? element.length : 0);
  return end + kBlockTrailerBytes;
}

bool HasValidChecksum(std::string_view block) {
  if (block.size() < kBlockTrailerBytes) return false;
  uint32_t stored = 0;
  const size_t covered = block.size() - sizeof stored;
  base::ByteReader(block.substr(covered)).TakeFixed32(stored);
  return stored == MaskedBlockCrc(block.substr(0, covered));
}

void AppendBlockTrailer(std::string& plain_block) {
  plain_block.push_back('\0');
  base::AppendFixed32(plain_block, MaskedBlockCrc(plain_block));
}

std::optional<BlockRecords> RecordsOfBlock(std::string_view block, const VisitRecord& visit) {
  if (!HasValidChecksum(block)) return std::nullopt;
  block.remove_suffix(kBlockTrailerBytes);
  std::string plain, key;
  if (!IsPlainBlock(block)) {
    if (!snappy::IsValidCompressedBuffer(block.data(), block.size())) return std::nullopt;
    snappy::Uncompress(block.data(), block.size(), &plain);
    block = plain;
  }
  BlockRecords records;
  base::ByteReader reader(block);
  for (BlockEntry entry; entry.Take(reader);) {
    std::string_view value;
    if (entry.shared > key.size() || !reader.TakeBytes(entry.value_bytes, value))
      return std::nullopt;
    // The last key of an index block is no record's.
    const auto id = kv::ParseRecordKey(key.erase(entry.shared).append(entry.key_rest));
    if (!id || id->revision <= records.span.last) return std::nullopt;
    if (records.count++ == 0) records.span.first = id->revision;
    records.span.last = id->revision;
    records.bytes += key.size() + value.size();
    if (visit) visit(key, value);
  }
  return records.count > 0 ? std::optional(records) : std::nullopt;
}

}  // namespace pintle::server::storage
