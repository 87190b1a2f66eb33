#include "server/storage/log/wal_format.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/hash64.h"
#include "base/prefetch.h"

namespace pintle::server::storage {
namespace {

constexpr std::string_view kSegmentMagic = "PINTLWAL";
constexpr std::string_view kBatchMagic = "PBAT";
constexpr std::string_view kCopyMagic = "PEND";
constexpr std::string_view kLeftoversMagic = "POLD";
constexpr size_t kLeftoversFieldsBytes = 12;
constexpr size_t kSegmentFieldsBytes = 128;
constexpr size_t kBatchFieldsBytes = 136;
constexpr uint64_t kResetFlag = 1;
constexpr uint64_t kMembersFlag = 2;

// Fields one after another, and zeros behind them.
template <size_t kSize>
class FixedBytes {
 public:
  FixedBytes& Bytes(std::string_view bytes) { return Put(bytes.data(), bytes.size()); }
  FixedBytes& U32(uint32_t value) { return Put(&value, sizeof(value)); }
  FixedBytes& U64(uint64_t value) { return Put(&value, sizeof(value)); }
  FixedBytes& Id(const raft::EntryId& id) { return U64(id.term.value()).U64(id.index.value()); }
  FixedBytes& HardState(const raft::HardState& state) {
    U64(state.term.value()).U64(state.vote.value()).U64(state.commit_index.value());
    return Id(state.vote_floor);
  }
  FixedBytes& SkipTo(size_t size) {
    size_ = size;
    return *this;
  }

  std::string_view so_far() const { return {bytes_.data(), size_}; }
  std::string_view all() const { return {bytes_.data(), kSize}; }

 private:
  FixedBytes& Put(const void* bytes, size_t size) {
    PINTLE_CHECK(size_ + size <= kSize, "a head of the log is too long");
    std::memcpy(bytes_.data() + size_, bytes, size);
    size_ += size;
    return *this;
  }

  std::array<char, kSize> bytes_{};
  size_t size_ = 0;
};

uint32_t Checksum(const WalIdentity& identity, WalPosition position, std::string_view covered) {
  FixedBytes<40> place;
  place.U64(identity.cluster_id).U64(identity.member_id).U64(identity.data_dir);
  place.U64(position.segment).U64(position.offset);
  return base::ExtendCrc32c(base::Crc32c(place.all()), covered);
}

// The fields of a head, one after another; short input is the caller's to exclude.
struct Fields {
  base::ByteReader reader;

  uint64_t U64() {
    uint64_t value = 0;
    reader.TakeFixed64(value);
    return value;
  }
  uint32_t U32() {
    uint32_t value = 0;
    reader.TakeFixed32(value);
    return value;
  }
  raft::EntryId Id() {
    const raft::Term term(U64());
    return {term, raft::Index(U64())};
  }
  raft::HardState HardState() {
    raft::HardState state;
    state.term = raft::Term(U64());
    state.vote = raft::MemberId(U64());
    state.commit_index = raft::Index(U64());
    state.vote_floor = Id();
    return state;
  }
};

void AppendBatchHead(std::string& out, const WalIdentity& identity, WalPosition start,
                     std::string_view magic, const BatchHead& head) {
  FixedBytes<kBatchHeadBytes> bytes;
  bytes.Bytes(magic).U32(head.entries).U64(head.sequence);
  bytes.U64(head.durable_end.segment).U64(head.durable_end.offset);
  bytes.Id(head.base).Id(head.previous).Id(head.last).HardState(head.hard_state).U64(head.bytes);
  bytes.U64((head.reset ? kResetFlag : 0) | (head.members ? kMembersFlag : 0));
  bytes.SkipTo(kBatchFieldsBytes);
  const WalPosition place{start.segment, start.offset + out.size()};
  bytes.U32(Checksum(identity, place, bytes.so_far()));
  out.append(bytes.all());
}

uint32_t StoredChecksum(std::string_view bytes, size_t at) {
  Fields fields{base::ByteReader(bytes.substr(at, 4))};
  return fields.U32();
}

// Not a CRC, which would be the same for all sectors whose contents end with their own CRC.
uint32_t SectorHash(std::string_view sector) {
  return static_cast<uint32_t>(base::Hash64(sector, 0));
}

bool IsZero(std::string_view bytes) {
  return bytes.empty() ||
         (bytes[0] == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

}  // namespace

std::string Text(WalPosition position) {
  return absl::StrCat("segment ", position.segment, ", byte ", position.offset);
}

std::string EncodeSegmentHead(const SegmentHead& head) {
  FixedBytes<kSegmentHeadBytes> bytes;
  bytes.Bytes(kSegmentMagic);
  bytes.U32(head.has_leftovers ? kWalFormatVersion : kZeroFilledWalFormatVersion);
  bytes.U32(base::Crc32c(bytes.so_far())).U64(head.segment);
  bytes.U64(head.identity.cluster_id).U64(head.identity.member_id).U64(head.identity.data_dir);
  bytes.U64(head.sequence).Id(head.base).Id(head.last).HardState(head.hard_state);
  bytes.SkipTo(kSegmentFieldsBytes);
  bytes.U32(base::Crc32c(bytes.so_far()));
  return std::string(bytes.all());
}

HeadCheck DecodeSegmentHead(std::string_view bytes, uint64_t segment, SegmentHead& head,
                            uint32_t& version) {
  if (bytes.size() < kSegmentHeadBytes || !bytes.starts_with(kSegmentMagic))
    return HeadCheck::kDamaged;
  Fields fields{base::ByteReader(bytes.substr(kSegmentMagic.size()))};
  version = fields.U32();
  const uint32_t version_checksum = fields.U32();
  // Version 1 had zeros there. A flipped bit must not look like another version.
  const bool version_is_certain = version_checksum == base::Crc32c(bytes.substr(0, 12)) ||
                                  (version == 1 && version_checksum == 0);
  head.has_leftovers = version == kWalFormatVersion;
  const bool is_known = head.has_leftovers || version == kZeroFilledWalFormatVersion;
  if (!is_known && version_is_certain) return HeadCheck::kOtherVersion;
  head.segment = fields.U64();
  head.identity.cluster_id = fields.U64();
  head.identity.member_id = fields.U64();
  head.identity.data_dir = fields.U64();
  head.sequence = fields.U64();
  head.base = fields.Id();
  head.last = fields.Id();
  head.hard_state = fields.HardState();
  const uint32_t stored = StoredChecksum(bytes, kSegmentFieldsBytes);
  const bool good = is_known && head.segment == segment &&
                    stored == base::Crc32c(bytes.substr(0, kSegmentFieldsBytes));
  return good ? HeadCheck::kGood : HeadCheck::kDamaged;
}

void Leftovers::Add(std::string_view sectors) {
  for (size_t at = 0; at < sectors.size(); at += sector_bytes)
    hashes.push_back(SectorHash(sectors.substr(at, sector_bytes)));
}

bool Leftovers::IsUnwritten(std::string_view segment_bytes, size_t from, size_t to) const {
  to = std::min(to, segment_bytes.size());
  if (from >= to || IsZero(segment_bytes.substr(from, to - from))) return true;
  for (size_t i = from / sector_bytes; i * sector_bytes < to; ++i) {
    const std::string_view sector = segment_bytes.substr(i * sector_bytes, sector_bytes);
    const size_t begin = std::max(from, i * sector_bytes);
    const size_t end = std::min(to, i * sector_bytes + sector.size());
    if (IsZero(segment_bytes.substr(begin, end - begin))) continue;
    if (i >= hashes.size() || hashes[i] != SectorHash(sector)) return false;
  }
  return true;
}

size_t Leftovers::encoded_bytes() const {
  if (empty()) return 0;
  const size_t bytes = kLeftoversFieldsBytes + (hashes.size() + 1) * sizeof(uint32_t);
  return (bytes + kWalAlign - 1) / kWalAlign * kWalAlign;
}

std::string EncodeLeftovers(const WalIdentity& identity, uint64_t segment,
                            const Leftovers& leftovers) {
  std::string out(kLeftoversMagic);
  base::AppendFixed32(out, leftovers.sector_bytes);
  base::AppendFixed32(out, static_cast<uint32_t>(leftovers.hashes.size()));
  for (const uint32_t hash : leftovers.hashes) base::AppendFixed32(out, hash);
  base::AppendFixed32(out, Checksum(identity, {segment, kSegmentHeadBytes}, out));
  out.resize(leftovers.encoded_bytes(), '\0');
  return out;
}

Leftovers DecodeLeftovers(const WalIdentity& identity, uint64_t segment,
                          std::string_view segment_bytes) {
  if (segment_bytes.size() < kSegmentHeadBytes + kWalAlign) return {};
  const std::string_view bytes = segment_bytes.substr(kSegmentHeadBytes);
  if (!bytes.starts_with(kLeftoversMagic)) return {};
  Fields fields{base::ByteReader(bytes.substr(kLeftoversMagic.size()))};
  Leftovers leftovers{.sector_bytes = fields.U32()};
  const uint64_t count = fields.U32();
  const uint64_t covered = kLeftoversFieldsBytes + count * sizeof(uint32_t);
  if (leftovers.sector_bytes < kWalAlign || covered + sizeof(uint32_t) > bytes.size() ||
      StoredChecksum(bytes, covered) !=
          Checksum(identity, {segment, kSegmentHeadBytes}, bytes.substr(0, covered)))
    return {};
  leftovers.hashes.resize(count);
  for (uint32_t& hash : leftovers.hashes) hash = fields.U32();
  return leftovers;
}

size_t BatchBytes(std::span<const raft::Entry> entries, size_t sector_bytes) {
  size_t bytes = 2 * kBatchHeadBytes + entries.size() * kEntryHeadBytes;
  for (const raft::Entry& entry : entries) bytes += entry.bytes().size();
  return (bytes + sector_bytes - 1) / sector_bytes * sector_bytes;
}

void EncodeBatch(const WalIdentity& identity, WalPosition start, BatchHead head,
                 std::span<const raft::Entry> entries, std::string& out) {
  head.entries = static_cast<uint32_t>(entries.size());
  out.clear();
  out.reserve(head.bytes);
  AppendBatchHead(out, identity, start, kBatchMagic, head);
  size_t offset = kBatchHeadBytes + entries.size() * kEntryHeadBytes;
  for (size_t i = 0; i < entries.size(); ++i) {
    constexpr size_t kAhead = 2;
    if (i + kAhead < entries.size()) base::Prefetch(entries[i + kAhead].bytes());
    const raft::Entry& entry = entries[i];
    const auto length = static_cast<uint32_t>(entry.bytes().size());
    FixedBytes<kEntryHeadBytes> bytes;
    bytes.Id(entry.id).U32(static_cast<uint32_t>(offset)).U32(length);
    bytes.U32(Checksum(identity, {start.segment, start.offset + offset}, entry.bytes()));
    bytes.U32(static_cast<uint32_t>(entry.kind));
    const WalPosition place{start.segment, start.offset + out.size()};
    bytes.U32(Checksum(identity, place, bytes.so_far()));
    out.append(bytes.all());
    offset += length;
  }
  for (const raft::Entry& entry : entries) out.append(entry.bytes());
  out.resize(head.bytes - kBatchHeadBytes, '\0');
  AppendBatchHead(out, identity, start, kCopyMagic, head);
  PINTLE_CHECK(out.size() == head.bytes, "the size of a batch of the log was misjudged");
}

bool DecodeBatchHead(const WalIdentity& identity, std::string_view segment_bytes,
                     WalPosition position, BatchHead& head, bool& is_copy) {
  if (position.offset + kBatchHeadBytes > segment_bytes.size()) return false;
  const std::string_view bytes = segment_bytes.substr(position.offset, kBatchHeadBytes);
  is_copy = bytes.starts_with(kCopyMagic);
  if (!is_copy && !bytes.starts_with(kBatchMagic)) return false;
  const std::string_view covered = bytes.substr(0, kBatchFieldsBytes);
  if (StoredChecksum(bytes, kBatchFieldsBytes) != Checksum(identity, position, covered))
    return false;
  Fields fields{base::ByteReader(covered.substr(kBatchMagic.size()))};
  head.entries = fields.U32();
  head.sequence = fields.U64();
  head.durable_end.segment = fields.U64();
  head.durable_end.offset = fields.U64();
  head.base = fields.Id();
  head.previous = fields.Id();
  head.last = fields.Id();
  head.hard_state = fields.HardState();
  head.bytes = fields.U64();
  const uint64_t flags = fields.U64();
  head.reset = (flags & kResetFlag) != 0;
  head.members = (flags & kMembersFlag) != 0;
  const uint64_t least = 2 * kBatchHeadBytes + uint64_t{head.entries} * kEntryHeadBytes;
  const uint64_t room =
      is_copy ? position.offset + kBatchHeadBytes : segment_bytes.size() - position.offset;
  return head.bytes >= least && head.bytes % kWalAlign == 0 && head.bytes <= room;
}

bool DecodeEntryHead(const WalIdentity& identity, std::string_view segment_bytes, WalPosition start,
                     uint32_t i, EntryHead& head) {
  const WalPosition place{start.segment,
                          start.offset + kBatchHeadBytes + uint64_t{i} * kEntryHeadBytes};
  if (place.offset + kEntryHeadBytes > segment_bytes.size()) return false;
  const std::string_view bytes = segment_bytes.substr(place.offset, kEntryHeadBytes);
  Fields fields{base::ByteReader(bytes)};
  head.id = fields.Id();
  head.offset = fields.U32();
  head.length = fields.U32();
  head.checksum = fields.U32();
  head.kind = static_cast<raft::EntryKind>(fields.U32());
  return fields.U32() == Checksum(identity, place, bytes.substr(0, 32));
}

bool IsPayloadIntact(const WalIdentity& identity, std::string_view segment_bytes, WalPosition start,
                     const EntryHead& head) {
  const WalPosition place{start.segment, start.offset + head.offset};
  if (place.offset + head.length > segment_bytes.size()) return false;
  return head.checksum ==
         Checksum(identity, place, segment_bytes.substr(place.offset, head.length));
}

}  // namespace pintle::server::storage
