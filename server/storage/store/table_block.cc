#include "server/storage/store/table_block.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "kv/record/record.h"

namespace pintle::server::storage {
namespace {

// Its first key shares no bytes, while Snappy begins with a length.
bool IsPlainBlock(std::string_view bytes) { return bytes.starts_with('\0'); }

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

// The last revision whose key is not above `bound`, which LevelDB may have cut short.
kv::Revision LastRevisionUpTo(std::string_view bound) {
  if (const std::optional<kv::RecordId> id = kv::ParseRecordKey(bound)) return id->revision;
  std::array<char, kv::RecordKeyBytes(/*tombstone=*/false)> padded{};
  bound.copy(padded.data(), padded.size());
  const std::optional<kv::RecordId> above = kv::ParseRecordKey({padded.data(), padded.size()});
  if (above && above->revision.main <= 0) return {};  // no valid index has it
  return above ? kv::RevisionBefore(above->revision) : kv::kLastRevision;
}

}  // namespace

std::string BlockHandleOf(uint64_t offset, uint64_t size) {
  std::string handle;
  base::AppendVarint(handle, offset);
  base::AppendVarint(handle, size);
  return handle;
}

std::string FooterOf(std::string handles) {
  constexpr uint64_t kTableMagic = 0xdb4775248b80fb57;
  handles.resize(kTableFooterBytes - sizeof kTableMagic);
  base::AppendFixed64(handles, kTableMagic);
  return handles;
}

uint32_t MaskedBlockCrc(std::string_view bytes) {
  return std::rotr(base::Crc32c(bytes), 15) + 0xa282ead8;
}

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

bool BlockReader::Open(std::string_view block) {
  offset_ = key_size_ = 0;
  is_complete_ = false;
  if (!HasValidChecksum(block)) return false;
  block.remove_suffix(kBlockTrailerBytes);
  plain_ = IsPlainBlock(block) ? block : std::string_view();
  return !plain_.empty() || decoder_.Start(block);
}

std::string_view BlockReader::Ahead(size_t bytes) {
  if (!plain_.empty()) return plain_.substr(offset_);
  return decoder_.DecodeUpTo(offset_ + bytes) ? decoder_.output().substr(offset_) : "";
}

bool BlockReader::Next() {
  const std::string_view head = Ahead(sizeof(BlockHead));
  base::ByteReader reader(head);
  BlockEntry entry;
  if (!entry.Take(reader)) {
    is_complete_ = offset_ > 0 && head.starts_with(std::string_view("\0\0\0\0", 4));
    return false;
  }
  if (entry.shared > key_size_) return false;
  key_size_ = entry.shared + entry.key_rest.copy(&key_[entry.shared], entry.key_rest.size());
  offset_ += head.size() - reader.rest().size();
  value_ = Ahead(entry.value_bytes).substr(0, entry.value_bytes);
  offset_ += value_.size();
  return value_.size() == entry.value_bytes;
}

std::vector<BlockPlace> ParseIndexBlock(std::string_view block, uint64_t data_bytes) {
  std::vector<BlockPlace> places;
  BlockReader entries;
  if (!entries.Open(block)) return {};
  for (BlockPlace previous; entries.Next(); previous = places.back()) {
    BlockPlace& place = places.emplace_back(BlockPlace{.last = LastRevisionUpTo(entries.key())});
    base::ByteReader handle(entries.value());
    if (!handle.TakeVarint(place.offset) || !handle.TakeVarint(place.bytes) ||
        place.offset != previous.end() || place.bytes > data_bytes || place.last <= previous.last)
      return {};
    place.bytes += kBlockTrailerBytes;
  }
  if (!entries.is_complete() || places.back().end() > data_bytes) return {};
  places.shrink_to_fit();
  return places;
}

std::optional<BlockRecords> RecordsOfBlock(std::string_view block, const VisitRecord& visit) {
  BlockRecords records;
  BlockReader entries;
  if (!entries.Open(block)) return std::nullopt;
  while (entries.Next()) {
    // The last key of an index block is no record's.
    const auto id = kv::ParseRecordKey(entries.key());
    if (!id || id->revision <= records.span.last) return std::nullopt;
    if (records.count++ == 0) records.span.first = id->revision;
    records.span.last = id->revision;
    records.bytes += entries.key().size() + entries.value().size();
    if (visit) visit(entries.key(), entries.value());
  }
  return entries.is_complete() ? std::optional(records) : std::nullopt;
}

}  // namespace pintle::server::storage
