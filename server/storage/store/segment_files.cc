#include "server/storage/store/segment_files.h"

#include <leveldb/cache.h>
#include <leveldb/env.h>
#include <leveldb/iterator.h>
#include <leveldb/options.h>
#include <leveldb/table.h>

#include <array>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/leveldb_overrides.h"

namespace pintle::server::storage {
namespace {

constexpr std::string_view kTableSuffix = ".ldb";

std::string_view ViewOf(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

leveldb::Slice CacheKeyOf(const uint64_t& number) {
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

}  // namespace

// Read, not mapped: mapped pages would count as this process's memory.
struct SegmentFiles::OpenTable final : leveldb::RandomAccessFile {
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    const absl::StatusOr<size_t> got = file->ReadAt(offset, size, scratch);
    *result = leveldb::Slice(scratch, got.value_or(0));
    if (got.ok()) return leveldb::Status::OK();
    return leveldb::Status::IOError(std::string(got.status().message()));
  }

  std::unique_ptr<File> file;
  std::unique_ptr<leveldb::Table> table;
};

// An iterator that keeps its table in the cache.
class SegmentFiles::TableCursor {
 public:
  explicit TableCursor(leveldb::Cache& tables) : tables_(tables) {}
  TableCursor(const TableCursor&) = delete;
  TableCursor& operator=(const TableCursor&) = delete;
  ~TableCursor() {
    iterator_.reset();
    if (handle_ != nullptr) tables_.Release(handle_);
  }

  void Begin(leveldb::Cache::Handle* handle, const leveldb::ReadOptions& options) {
    handle_ = handle;
    iterator_.reset(static_cast<OpenTable*>(tables_.Value(handle))->table->NewIterator(options));
  }
  leveldb::Iterator* operator->() const { return iterator_.get(); }

 private:
  leveldb::Cache& tables_;
  leveldb::Cache::Handle* handle_ = nullptr;
  std::unique_ptr<leveldb::Iterator> iterator_;
};

SegmentFiles::SegmentFiles(FileSystem& files, std::string directory, int max_open_files,
                           size_t block_cache_bytes)
    : files_(files),
      directory_(std::move(directory)),
      blocks_(leveldb::NewLRUCache(block_cache_bytes)),
      tables_(leveldb::NewLRUCache(max_open_files)) {
  LinkLeveldbOverrides();
}

SegmentFiles::~SegmentFiles() = default;

std::string SegmentFiles::PathOf(uint64_t number) const {
  return absl::StrFormat("%s/%06d%s", directory_, number, kTableSuffix);
}

std::optional<uint64_t> SegmentFiles::NumberOf(std::string_view name) {
  uint64_t number = 0;
  if (!name.ends_with(kTableSuffix) ||
      !absl::SimpleAtoi({name.data(), name.size() - kTableSuffix.size()}, &number)) {
    return std::nullopt;
  }
  return number;
}

absl::Status SegmentFiles::Corrupt(const SegmentInfo& info, std::string_view what) const {
  return absl::DataLossError(absl::StrFormat("%s is corrupt: %s", PathOf(info.number), what));
}

absl::StatusOr<std::unique_ptr<SegmentFiles::OpenTable>> SegmentFiles::Open(
    const SegmentInfo& info) const {
  absl::StatusOr<std::unique_ptr<File>> file = files_.OpenForRead(PathOf(info.number));
  if (absl::IsNotFound(file.status())) return Corrupt(info, "the file is missing");
  PINTLE_RETURN_IF_ERROR(file.status());  // such as a lack of descriptors, which is no corruption
  std::array<char, kFooterBytes> footer{};
  const absl::StatusOr<size_t> got =
      (*file)->ReadAt(info.file_bytes - footer.size(), footer.size(), footer.data());
  if (!got.ok()) return Corrupt(info, std::string(got.status().message()));
  if (base::Hash64({footer.data(), *got}, 0) != info.footer_hash)
    return Corrupt(info, "its footer does not match the manifest");
  auto open = std::make_unique<OpenTable>();
  open->file = *std::move(file);
  leveldb::Options options;
  options.paranoid_checks = true;
  options.block_cache = blocks_.get();
  leveldb::Table* table = nullptr;
  const leveldb::Status status = leveldb::Table::Open(options, open.get(), info.file_bytes, &table);
  open->table.reset(table);
  if (!status.ok()) return Corrupt(info, status.ToString());
  return open;
}

absl::Status SegmentFiles::Position(const SegmentInfo& info, bool fill_cache,
                                    TableCursor& cursor) const {
  leveldb::Cache::Handle* handle = tables_->Lookup(CacheKeyOf(info.number));
  if (handle == nullptr) {
    PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<OpenTable> open, Open(info));
    handle = tables_->Insert(
        CacheKeyOf(info.number), open.release(), /*charge=*/1,
        [](const leveldb::Slice&, void* value) { delete static_cast<OpenTable*>(value); });
  }
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = fill_cache;
  cursor.Begin(handle, options);
  return absl::OkStatus();
}

// A block's checksum does not cover its position, so the order of the records is checked too.
absl::Status SegmentFiles::Scan(const Segment& segment, std::string_view first,
                                const Visit& visit) const {
  const SegmentInfo& info = *segment.file;
  TableCursor at(*tables_);
  PINTLE_RETURN_IF_ERROR(Position(info, /*fill_cache=*/false, at));
  DeadSet::Cursor dead(*segment.dead);
  const bool whole = first <= kv::RecordKey(info.first, /*tombstone=*/false);
  kv::Revision previous;
  uint64_t records = 0;
  // The iterator skips a corrupt block, and only its status tells.
  for (at->Seek({first.data(), first.size()}); at->Valid() && at->status().ok(); at->Next()) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(ViewOf(at->key()));
    if (!id || id->revision <= previous || id->revision < info.first || id->revision > info.last)
      return Corrupt(info, "a record is out of place");
    previous = id->revision;
    ++records;
    if (!dead.Contains(id->revision) && !visit(ViewOf(at->key()), ViewOf(at->value())))
      return absl::OkStatus();
  }
  if (!at->status().ok()) return Corrupt(info, at->status().ToString());
  if (whole && records != info.records) return Corrupt(info, "records are missing");
  return absl::OkStatus();
}

absl::StatusOr<std::string> SegmentFiles::Get(const Segment& segment, std::string_view key,
                                              kv::Revision revision) const {
  if (DeadSet::Cursor(*segment.dead).Contains(revision)) return kv::KeyNotFound(key);
  TableCursor at(*tables_);
  PINTLE_RETURN_IF_ERROR(Position(*segment.file, /*fill_cache=*/true, at));
  at->Seek({key.data(), key.size()});
  if (!at->status().ok()) return Corrupt(*segment.file, at->status().ToString());
  if (!at->Valid() || ViewOf(at->key()) != key) return kv::KeyNotFound(key);
  return at->value().ToString();
}

void SegmentFiles::Prefetch(const Segment& segment, std::string_view key) const {
  constexpr size_t kUsualBlockBytes = size_t{8} << 10;  // Get reads the rest of a larger one
  leveldb::Cache::Handle* const handle = tables_->Lookup(CacheKeyOf(segment.file->number));
  if (handle == nullptr) return;
  const auto* const open = static_cast<OpenTable*>(tables_->Value(handle));
  open->file->Prefetch(open->table->ApproximateOffsetOf({key.data(), key.size()}),
                       kUsualBlockBytes);
  tables_->Release(handle);
}

absl::Status SegmentFiles::Remove(uint64_t number) const {
  tables_->Erase(CacheKeyOf(number));  // an open file keeps its space
  const absl::Status removed = files_.Remove(PathOf(number));
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

}  // namespace pintle::server::storage
