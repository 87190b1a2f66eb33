#include "server/storage/store/segment_table.h"

#include <leveldb/iterator.h>
#include <leveldb/options.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/hash64.h"
#include "kv/record/record.h"
#include "server/storage/store/key_list.h"
#include "server/storage/store/read_with_retries.h"
#include "server/storage/store/table_block.h"
#include "server/storage/store/table_index.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kMaxForeignExtraBytes = uint64_t{64} << 20;
constexpr char kOutOfPlace[] = "a record is out of place";
constexpr char kRecordsMissing[] = "records are missing";

std::string_view ViewOf(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }
leveldb::Slice SliceOf(std::string_view view) { return {view.data(), view.size()}; }

std::optional<kv::Revision> RevisionIn(kv::RevisionSpan span, const leveldb::Slice& key) {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(ViewOf(key));
  return id && span.Contains(id->revision) ? std::optional(id->revision) : std::nullopt;
}

}  // namespace

SegmentTable::SegmentTable(std::unique_ptr<File> file, const SegmentInfo& info,
                           leveldb::Cache* blocks)
    : file_(std::move(file)), info_(info) {
  const std::string footer = ReadOrZeros(info.file_bytes - kFooterBytes, kFooterBytes);
  if (base::Hash64(footer, 0) == info.footer_hash) {
    index_error_ = OpenTable(info.file_bytes, blocks);
  } else {
    index_error_ = file_ ? "its footer does not match the manifest" : kFileMissing;
  }
  if (index_error_.empty()) return;
  const uint64_t size = file_ ? file_->Size().value_or(0) : 0;
  std::string bytes = ReadOrZeros(0, std::min(size, info.file_bytes + kMaxForeignExtraBytes));
  // As after a restore by hand. It may have the same revisions, and other records.
  if (HasIntactIndex(bytes) &&
      base::Hash64(bytes.substr(bytes.size() - kFooterBytes), 0) != info.footer_hash) {
    index_error_ = "it is another segment's file";
    bytes.clear();
  }
  bytes.resize(std::min<uint64_t>(bytes.size(), info.file_bytes));
  rebuilt_index_ = RebuildTableIndex(bytes, info);
  OpenTable(info.file_bytes + rebuilt_index_.size(), blocks);
  PINTLE_CHECK(table_ != nullptr, "a rebuilt index is well-formed");
}

// Returns the error.
std::string SegmentTable::OpenTable(uint64_t bytes, leveldb::Cache* blocks) {
  leveldb::Options options;
  options.paranoid_checks = true;
  options.block_cache = blocks;
  leveldb::Table* table = nullptr;
  const leveldb::Status status = leveldb::Table::Open(options, this, bytes, &table);
  table_.reset(table);
  return status.ok() ? "" : status.ToString();
}

leveldb::Status SegmentTable::Read(uint64_t offset, size_t size, leveldb::Slice* result,
                                   char* scratch) const {
  *result = {};
  if (offset >= info_.file_bytes) {
    const size_t from = std::min<uint64_t>(offset - info_.file_bytes, rebuilt_index_.size());
    *result = {scratch, rebuilt_index_.copy(scratch, size, from)};
    return leveldb::Status::OK();
  }
  if (file_ == nullptr) return leveldb::Status::OK();
  const absl::StatusOr<size_t> got = ReadWithRetries(*file_, offset, size, scratch);
  if (!got.ok()) return leveldb::Status::IOError(std::string(got.status().message()));
  *result = {scratch, *got};
  // An open table reads only data blocks.
  if (table_ != nullptr && IsMisplaced(ViewOf(*result), offset))
    return leveldb::Status::Corruption(kOutOfPlace);
  return leveldb::Status::OK();
}

// A block's checksum does not cover its position, and an iterator would pass the records that
// belong there without an error. LevelDB reports a bad checksum itself.
bool SegmentTable::IsMisplaced(std::string_view block, uint64_t offset) const {
  if (const auto first = FirstRevisionOfBlock(block);
      first && *first >= info_.first && *first <= info_.last) {
    const kv::InlineRecordKey key(*first, /*tombstone=*/false);
    if (table_->ApproximateOffsetOf(SliceOf(key.view())) == offset) return false;
  }
  return HasValidChecksum(block);
}

std::string SegmentTable::ReadOrZeros(uint64_t offset, size_t size) const {
  constexpr size_t kPageBytes = 4096;
  std::string bytes(size, '\0');
  for (size_t at = 0; file_ != nullptr && at < size; at += kPageBytes)
    ReadWithRetries(*file_, offset + at, std::min(kPageBytes, size - at), &bytes[at]).IgnoreError();
  return bytes;
}

// The iterator skips a corrupt block, and only its status tells.
std::unique_ptr<leveldb::Iterator> SegmentTable::Seek(std::string_view key, bool fill_cache) const {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = fill_cache;
  std::unique_ptr<leveldb::Iterator> at(table_->NewIterator(options));
  at->Seek(SliceOf(key));
  return at;
}

absl::Status SegmentTable::Scan(kv::RevisionSpan span, bool fill_cache, Visit visit) const {
  const bool whole = span.first == info_.first && span.last == info_.last;
  const kv::InlineRecordKey first(span.first, /*tombstone=*/false);
  const std::unique_ptr<leveldb::Iterator> at = Seek(first.view(), fill_cache);
  for (uint64_t records = 1; at->Valid() && at->status().ok(); at->Next(), ++records) {
    const std::optional<kv::Revision> revision = RevisionIn({span.first, info_.last}, at->key());
    if (!revision) return absl::DataLossError(kOutOfPlace);
    if (*revision > span.last) return absl::OkStatus();
    if (whole && *revision == span.last && records != info_.records) break;
    if (!visit(*revision, ViewOf(at->key()), ViewOf(at->value())) || *revision == span.last)
      return absl::OkStatus();
    span.first = kv::RevisionAfter(*revision);
  }
  if (!has_own_index()) return absl::DataLossError(index_error_);
  return absl::DataLossError(at->status().ok() ? kRecordsMissing : at->status().ToString());
}

void SegmentTable::Prefetch(std::string_view key) const {
  constexpr size_t kUsualBlockBytes = size_t{8} << 10;  // Scan reads the rest of a larger one
  if (file_) file_->Prefetch(table_->ApproximateOffsetOf(SliceOf(key)), kUsualBlockBytes);
}

void SegmentTable::FindHoles(SegmentDamage& damage) const {
  const kv::RevisionSpan all{info_.first, info_.last};
  const auto note = [&damage](const std::string& error) {
    if (damage.error.empty()) damage.error = error;
  };
  kv::Revision next = info_.first;
  uint64_t readable = 0;
  bool in_hole = false, in_order = true;
  std::unique_ptr<leveldb::Iterator> at = Seek("", /*fill_cache=*/false);
  for (; at->Valid(); at->Next()) {
    const std::optional<kv::Revision> revision = RevisionIn(all, at->key());
    if (!revision || !at->status().ok()) {
      note(at->status().ok() ? kOutOfPlace : at->status().ToString());
      in_hole = true;
    }
    if (!revision) continue;
    in_order = *revision >= next;
    if (!in_order) break;
    if (in_hole && *revision > next) damage.holes.push_back({next, kv::RevisionBefore(*revision)});
    next = kv::RevisionAfter(*revision);
    ++readable;
    if (!std::exchange(in_hole, false)) continue;
    at = Seek(at->key().ToString(), /*fill_cache=*/false);  // an iterator keeps its first error
    if (!at->Valid()) break;
  }
  if (!at->status().ok()) note(at->status().ToString());
  if (next <= info_.last) damage.holes.push_back({next, info_.last});
  // A block stems from another file of these revisions, so it is unknown where records are missing.
  if (!in_order || readable > info_.records || (readable < info_.records) == damage.holes.empty()) {
    damage.holes = {all};
    readable = 0;
  }
  damage.lost_count = info_.records - readable;
  if (!damage.holes.empty()) note(in_order ? kRecordsMissing : kOutOfPlace);
}

std::unique_ptr<SegmentDamage> SegmentTable::Survey() const {
  auto damage = std::make_unique<SegmentDamage>();
  damage->error = index_error_;
  if (file_ && file_->Size().value_or(info_.file_bytes) != info_.file_bytes)
    damage->error = "its size does not match the manifest";
  FindHoles(*damage);
  const uint64_t end = info_.file_bytes - kFooterBytes;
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
