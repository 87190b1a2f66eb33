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
#include "server/storage/store/table_index.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kMaxForeignExtraBytes = uint64_t{64} << 20;
constexpr char kOutOfPlace[] = "a record is out of place";
constexpr char kRecordsMissing[] = "records are missing";

std::string_view ViewOf(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }
leveldb::Slice SliceOf(std::string_view view) { return {view.data(), view.size()}; }

// A block's checksum does not cover its position, so each record's place is checked too.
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
    index_error_ = file_ ? "its footer does not match the manifest"
                         : "the file is missing or cannot be opened";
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
  rebuilt_index_ = RebuildTableIndex(bytes, info.file_bytes);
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
  return leveldb::Status::OK();
}

std::string SegmentTable::ReadOrZeros(uint64_t offset, size_t size) const {
  constexpr size_t kPageBytes = 4096;
  std::string bytes(size, '\0');
  leveldb::Slice read;
  // No caller can use what follows an unreadable page.
  for (size_t at = 0; at < size; at += kPageBytes) {
    if (!Read(offset + at, std::min(kPageBytes, size - at), &read, &bytes[at]).ok()) break;
  }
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

// A seek passes a misplaced block of older records without an error.
bool SegmentTable::SkippedForeignBlock(std::string_view sought, std::string_view found) const {
  if (found.starts_with(sought) ||
      table_->ApproximateOffsetOf(SliceOf(sought)) == table_->ApproximateOffsetOf(SliceOf(found)))
    return false;
  const std::unique_ptr<leveldb::Iterator> at = Seek(found, /*fill_cache=*/false);
  if (!at->Valid() || ViewOf(at->key()) != found) return true;
  at->Prev();
  return !at->Valid() || !RevisionIn({info_.first, info_.last}, at->key()) ||
         ViewOf(at->key()) >= sought;
}

absl::Status SegmentTable::Scan(kv::RevisionSpan span, bool fill_cache, Visit visit) const {
  const bool whole = span.first == info_.first && span.last == info_.last;
  const kv::InlineRecordKey first(span.first, /*tombstone=*/false);
  const std::unique_ptr<leveldb::Iterator> at = Seek(first.view(), fill_cache);
  for (uint64_t records = 1; at->Valid() && at->status().ok(); at->Next(), ++records) {
    const std::optional<kv::Revision> revision = RevisionIn({span.first, info_.last}, at->key());
    if (!revision || (records == 1 && SkippedForeignBlock(first.view(), ViewOf(at->key()))))
      return absl::DataLossError(kOutOfPlace);
    if (*revision > span.last) return absl::OkStatus();
    if (whole && *revision == span.last && records != info_.records) break;
    if (!visit(*revision, ViewOf(at->key()), ViewOf(at->value())) || *revision == span.last)
      return absl::OkStatus();
    span.first = kv::RevisionAfter(*revision);
  }
  if (!at->status().ok()) return absl::DataLossError(at->status().ToString());
  return absl::DataLossError(has_own_index() ? kRecordsMissing : index_error_);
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
  // Blocks are misplaced within the file, so it is unknown where records are missing.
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
