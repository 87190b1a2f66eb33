// SegmentFiles: reads and removes the segment files of one directory, with caches of open tables
// and of blocks. A file is a LevelDB table, read with leveldb::Table.
//
// Threads: any. Errors: DATA_LOSS if a file is missing, unreadable or not what was written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"

namespace leveldb {
class Cache;
}  // namespace leveldb

namespace pintle::server::storage {

class SegmentFiles {
 public:
  static constexpr size_t kFooterBytes = 48;

  SegmentFiles(FileSystem& files, std::string directory, int max_open_files,
               size_t block_cache_bytes);
  ~SegmentFiles();

  FileSystem& file_system() const { return files_; }
  std::string PathOf(uint64_t number) const;
  // nullopt: the name is not that of a segment.
  static std::optional<uint64_t> NumberOf(std::string_view name);

  // Calls `visit` for the live records from the key `first` on, until it returns false.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  absl::Status Scan(const Segment& segment, std::string_view first, const Visit& visit) const;
  // NOT_FOUND also for a dead record.
  absl::StatusOr<std::string> Get(const Segment& segment, std::string_view key,
                                  kv::Revision revision) const;

  // Starts reading the block of `key`, if the table is open.
  void Prefetch(const Segment& segment, std::string_view key) const;

  // Nothing may pin the file.
  absl::Status Remove(uint64_t number) const;

 private:
  struct OpenTable;
  class TableCursor;

  absl::StatusOr<std::unique_ptr<OpenTable>> Open(const SegmentInfo& info) const;
  absl::Status Position(const SegmentInfo& info, bool fill_cache, TableCursor& cursor) const;
  absl::Status Corrupt(const SegmentInfo& info, std::string_view what) const;

  FileSystem& files_;
  const std::string directory_;
  const std::unique_ptr<leveldb::Cache> blocks_;
  const std::unique_ptr<leveldb::Cache> tables_;  // of OpenTable, which uses blocks_
};

}  // namespace pintle::server::storage
