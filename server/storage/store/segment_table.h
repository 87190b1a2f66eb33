// SegmentTable: one open segment file, read with leveldb::Table. It knows nothing of dead records.
//
// A failed read is repeated before it counts, and a damaged index is rebuilt in memory.
// Threads: any. Errors: DATA_LOSS with the reason alone; the caller names the file.
#pragma once

#include <leveldb/env.h>
#include <leveldb/table.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/record/gap.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/segment_damage.h"

namespace leveldb {
class Cache;
}  // namespace leveldb

namespace pintle::server::storage {

// Read, not mapped: mapped pages would count as this process's memory.
class SegmentTable final : private leveldb::RandomAccessFile {
 public:
  static constexpr size_t kFooterBytes = 48;
  static constexpr char kFileMissing[] = "the file is missing or cannot be opened";

  // `file` is null if it is missing; `blocks` may be null.
  SegmentTable(std::unique_ptr<File> file, const SegmentInfo& info, leveldb::Cache* blocks);

  bool has_own_index() const { return rebuilt_index_.empty(); }

  // Calls `visit` for the records in `span`, which lies within the segment, until it returns false.
  using Visit =
      absl::FunctionRef<bool(kv::Revision revision, std::string_view key, std::string_view value)>;
  absl::Status Scan(kv::RevisionSpan span, bool fill_cache, Visit visit) const;
  void Prefetch(std::string_view key) const;

  // Reads the whole file. Null: it is intact.
  std::unique_ptr<SegmentDamage> Survey() const;

 private:
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override;
  // With zeros for what is unreadable.
  std::string ReadOrZeros(uint64_t offset, size_t size) const;
  std::string OpenTable(uint64_t bytes, leveldb::Cache* blocks);
  std::unique_ptr<leveldb::Iterator> Seek(std::string_view key, bool fill_cache) const;
  bool IsMisplaced(std::string_view block, uint64_t offset) const;
  void FindHoles(SegmentDamage& damage) const;

  const std::unique_ptr<File> file_;
  const SegmentInfo info_;
  std::string index_error_;
  std::string rebuilt_index_;  // read as if it followed the file
  std::unique_ptr<leveldb::Table> table_;
};

}  // namespace pintle::server::storage
