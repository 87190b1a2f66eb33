#include "server/storage/store/segment_table.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/byte_codec.h"
#include "base/hash64.h"
#include "kv/record/record.h"
#include "server/storage/store/key_list.h"
#include "server/storage/store/read_with_retries.h"
#include "server/storage/store/table_index.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kMaxForeignExtraBytes = uint64_t{64} << 20;
constexpr uint64_t kMaxReadAheadBytes = uint64_t{64} << 10;
constexpr char kOutOfPlace[] = "a record is out of place";
constexpr char kRecordsMissing[] = "records are missing";
constexpr char kBadBlock[] = "block checksum mismatch";

}  // namespace

// Moves forward through the records. Each move returns false at the end, and at damage.
class SegmentTable::Cursor {
 public:
  explicit Cursor(const SegmentTable& table) : table_(table), blocks_(table.blocks_) {}

  // A read may take the blocks up to this one along.
  void ReadAheadTo(size_t block) { read_ahead_to_ = block; }

  // To the first record of `block`.
  bool Enter(size_t block) {
    error_.clear();
    block_ = block;
    if (block >= blocks_.size()) return false;
    const std::string_view bytes = Read(block);
    if (!error_.empty()) return false;
    if (!entries_.Open(bytes) || !entries_.Next()) return Fail(kBadBlock);
    if (!TakeRevision()) return false;
    // A block's checksum does not cover its position.
    const bool in_place =
        revision_ <= blocks_[block].last && (block == 0 || revision_ > blocks_[block - 1].last);
    return in_place || Fail(kOutOfPlace);
  }
  bool Next() {
    if (entries_.Next()) return TakeRevision();
    return entries_.is_complete() ? Enter(block_ + 1) : Fail(kBadBlock);
  }
  // To the first record that is not before `revision`, whose place is in `block`.
  bool Seek(size_t block, kv::Revision revision) {
    bool found = (block_ != kNone && block <= block_) || Enter(block);
    while (found && revision_ < revision) found = Next();
    return found;
  }

  size_t block() const { return block_; }
  kv::Revision revision() const { return revision_; }
  std::string_view key() const { return entries_.key(); }
  std::string_view value() const { return entries_.value(); }
  // Of the move that has failed; empty: it has reached the end.
  const std::string& error() const { return error_; }

 private:
  static constexpr size_t kNone = SIZE_MAX;

  bool Fail(std::string_view error) {
    error_ = error;
    return false;
  }
  bool TakeRevision() {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(entries_.key());
    if (!id || id->revision < table_.info_.first || id->revision > table_.info_.last)
      return Fail(kOutOfPlace);
    revision_ = id->revision;
    return true;
  }

  // Short if the file is.
  std::string_view Read(size_t block) {
    const BlockPlace& place = blocks_[block];
    if (place.bytes == 0) return {};
    if (place.offset < read_offset_ || place.end() > read_offset_ + read_.size()) {
      uint64_t end = place.end();
      for (size_t next = block + 1; next <= read_ahead_to_ && next < blocks_.size(); ++next) {
        if (blocks_[next].offset != end || blocks_[next].end() > place.offset + kMaxReadAheadBytes)
          break;
        end = blocks_[next].end();
      }
      ReadFrom(place, end - place.offset);
    }
    return read_.substr(place.offset - read_offset_, place.bytes);
  }
  void ReadFrom(const BlockPlace& place, size_t bytes) {
    if (capacity_ < bytes) buffer_ = std::make_unique_for_overwrite<char[]>(capacity_ = bytes);
    const File& file = *table_.file_;
    absl::StatusOr<size_t> got = file.ReadAt(place.offset, bytes, buffer_.get());
    // A bad sector must not cost the blocks before it.
    if (!got.ok()) got = ReadWithRetries(file, place.offset, place.bytes, buffer_.get());
    if (!got.ok()) error_ = std::string(got.status().message());
    read_offset_ = place.offset;
    read_ = {buffer_.get(), got.ok() ? *got : 0};
  }

  const SegmentTable& table_;
  const std::span<const BlockPlace> blocks_;
  size_t read_ahead_to_ = 0;
  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0;
  std::string_view read_;  // in buffer_
  uint64_t read_offset_ = 0;
  size_t block_ = kNone;
  BlockReader entries_;
  kv::Revision revision_;
  std::string error_;
};

SegmentTable::SegmentTable(std::unique_ptr<File> file, const SegmentInfo& info)
    : file_(std::move(file)), info_(info) {
  const std::string footer = ReadOrZeros(info.file_bytes - kTableFooterBytes, kTableFooterBytes);
  if (base::Hash64(footer, 0) == info.footer_hash) {
    blocks_ = ReadIndex(footer);
    if (!blocks_.empty()) return;
    index_error_ = "its index is unreadable";
  } else {
    index_error_ = file_ ? "its footer does not match the manifest" : kFileMissing;
  }
  const uint64_t size = file_ ? file_->Size().value_or(0) : 0;
  std::string bytes = ReadOrZeros(0, std::min(size, info.file_bytes + kMaxForeignExtraBytes));
  // As after a restore by hand. It may have the same revisions, and other records.
  if (HasIntactIndex(bytes) &&
      base::Hash64(bytes.substr(bytes.size() - kTableFooterBytes), 0) != info.footer_hash) {
    index_error_ = "it is another segment's file";
    bytes.clear();
  }
  bytes.resize(std::min<uint64_t>(bytes.size(), info.file_bytes));
  blocks_ = RebuildTableIndex(bytes, info);
}

std::vector<BlockPlace> SegmentTable::ReadIndex(std::string_view footer) const {
  base::ByteReader handles(footer);
  uint64_t meta = 0, meta_bytes = 0, index = 0, index_bytes = 0;
  for (uint64_t* number : {&meta, &meta_bytes, &index, &index_bytes}) handles.TakeVarint(*number);
  if (file_ == nullptr || index_bytes > info_.file_bytes) return {};
  std::string block(index_bytes + kBlockTrailerBytes, '\0');
  if (!ReadWithRetries(*file_, index, block.size(), block.data()).ok()) return {};
  return ParseIndexBlock(block, meta);
}

std::string SegmentTable::ReadOrZeros(uint64_t offset, size_t size) const {
  constexpr size_t kPageBytes = 4096;
  std::string bytes(size, '\0');
  for (size_t at = 0; file_ != nullptr && at < size; at += kPageBytes)
    ReadWithRetries(*file_, offset + at, std::min(kPageBytes, size - at), &bytes[at]).IgnoreError();
  return bytes;
}

size_t SegmentTable::BlockOf(kv::Revision revision) const {
  return std::ranges::lower_bound(blocks_, revision, {}, &BlockPlace::last) - blocks_.begin();
}

absl::Status SegmentTable::ErrorOf(const Cursor& failed) const {
  if (!has_own_index()) return absl::DataLossError(index_error_);
  return absl::DataLossError(failed.error().empty() ? kRecordsMissing : failed.error());
}

absl::Status SegmentTable::Scan(kv::RevisionSpan span, Visit visit) const {
  const bool whole = span.first == info_.first && span.last == info_.last;
  Cursor at(*this);
  at.ReadAheadTo(BlockOf(span.last));
  uint64_t records = 1;
  for (bool more = at.Seek(BlockOf(span.first), span.first); more; more = at.Next(), ++records) {
    const kv::Revision revision = at.revision();
    if (revision < span.first) return absl::DataLossError(kOutOfPlace);
    if (revision > span.last) return absl::OkStatus();
    if (whole && revision == span.last && records != info_.records) break;
    if (!visit(revision, at.key(), at.value()) || revision == span.last) return absl::OkStatus();
    span.first = kv::RevisionAfter(revision);
  }
  return ErrorOf(at);
}

absl::Status SegmentTable::Find(std::span<kv::RecordSlot* const>& wanted) const {
  Cursor at(*this);
  while (!wanted.empty()) {
    size_t block = BlockOf(wanted.front()->revision);
    size_t last = block, adjacent = 1;
    for (; adjacent < wanted.size() && last < blocks_.size(); ++adjacent) {
      const kv::Revision revision = wanted[adjacent]->revision;
      if (revision <= blocks_[last].last) continue;
      if (last + 1 == blocks_.size() || revision > blocks_[last + 1].last) break;
      ++last;
    }
    at.ReadAheadTo(last);
    for (; adjacent > 0; --adjacent, wanted = wanted.subspan(1)) {
      kv::RecordSlot& slot = *wanted.front();
      if (block < last && slot.revision > blocks_[block].last) ++block;
      if (!at.Seek(block, slot.revision)) return ErrorOf(at);
      if (at.revision() == slot.revision) slot.Fill(at.key(), base::SharedBytes(at.value()));
    }
  }
  return absl::OkStatus();
}

void SegmentTable::Prefetch(kv::Revision revision) const {
  const size_t block = BlockOf(revision);
  if (block < blocks_.size() && blocks_[block].bytes > 0)
    file_->Prefetch(blocks_[block].offset, blocks_[block].bytes);
}

void SegmentTable::FindHoles(SegmentDamage& damage) const {
  const kv::RevisionSpan all{info_.first, info_.last};
  const auto note = [&damage](const std::string& error) {
    if (damage.error.empty()) damage.error = error;
  };
  kv::Revision next = info_.first;
  uint64_t readable = 0;
  bool in_order = true;
  Cursor at(*this);
  at.ReadAheadTo(blocks_.size());
  for (size_t block = 0; in_order && block < blocks_.size(); block = at.block() + 1) {
    bool more = at.Enter(block);
    if (more && block > 0 && at.revision() > next)
      damage.holes.push_back({next, kv::RevisionBefore(at.revision())});
    for (; more && at.revision() >= next; more = at.Next(), ++readable)
      next = kv::RevisionAfter(at.revision());
    in_order = !more;
    note(at.error());
  }
  if (next <= info_.last) damage.holes.push_back({next, info_.last});
  // A block stems from another file of these revisions, so it is unknown where records are missing.
  if (!in_order || readable > info_.records || (readable < info_.records) == damage.holes.empty()) {
    damage.holes = {all};
    readable = 0;
  }
  damage.lost_count = info_.records - readable;
  if (!damage.holes.empty()) note(in_order ? kRecordsMissing : kOutOfPlace);
}

std::unique_ptr<SegmentDamage> SegmentTable::FindDamage() const {
  auto damage = std::make_unique<SegmentDamage>();
  damage->error = index_error_;
  if (file_ && file_->Size().value_or(info_.file_bytes) != info_.file_bytes)
    damage->error = "its size does not match the manifest";
  FindHoles(*damage);
  const uint64_t end = info_.file_bytes - kTableFooterBytes;
  const uint64_t size = KeyListBytes(ReadOrZeros(end - kKeyListTrailerBytes, kKeyListTrailerBytes));
  const std::string list = size <= end ? ReadOrZeros(end - size, size) : "";
  if (!IsKeyListIntact(list, info_)) return damage;
  if (damage->error.empty()) return nullptr;
  damage->lost = ParseKeyList(list, info_);
  if (!damage->lost) return damage;
  std::erase_if(*damage->lost, [&](const auto& each) { return !damage->InHole(each.revision); });
  damage->lost->shrink_to_fit();
  if (damage->lost->size() != damage->lost_count) damage->lost.reset();
  return damage;
}

}  // namespace pintle::server::storage
