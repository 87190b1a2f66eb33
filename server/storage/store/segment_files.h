// SegmentFiles: reads and removes the segment files of one directory, with caches of open tables
// and of blocks. Every reader of a segment comes through here, so this is where damage is noticed.
//
// Threads: any. Errors: kv::UnreadableError for a live record that has no copy; those of opening a
// file, such as a lack of descriptors.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/record/gap.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"

namespace leveldb {
class Cache;
}  // namespace leveldb

namespace pintle::server::storage {

class SegmentFiles {
 public:
  SegmentFiles(FileSystem& files, std::string directory, int max_open_files,
               size_t block_cache_bytes);
  ~SegmentFiles();

  FileSystem& file_system() const { return files_; }
  std::string PathOf(uint64_t number) const;
  std::string CopiesPathOf(uint64_t number) const { return PathOf(number) + ".copies"; }
  // nullopt: the name is not that of a segment.
  static std::optional<uint64_t> NumberOf(std::string_view name);

  // Calls `visit` for the live records in `span`, until it returns false.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  absl::Status Scan(const Segment& segment, kv::RevisionSpan span, const Visit& visit) const;
  // NOT_FOUND also for a dead record.
  absl::StatusOr<std::string> Get(const Segment& segment, std::string_view key,
                                  kv::Revision revision) const;

  // Starts reading the block of `key`, if the table is open.
  void Prefetch(const Segment& segment, std::string_view key) const;

  // Reads the whole file from the disk, and sets or clears its damage.
  absl::Status Survey(const SegmentFile& file) const;
  void Suspect(const SegmentFile& file) const;
  // Whether anything new has been noticed since the last call.
  bool TakeNoticed() const { return noticed_.exchange(false); }
  absl::Status Unreadable(const SegmentInfo& info, std::string_view why, const kv::Gap& gap) const;

  // Nothing may pin the file.
  absl::Status Remove(uint64_t number) const;

 private:
  absl::StatusOr<std::unique_ptr<File>> Open(const SegmentInfo& info) const;
  template <typename VisitRecord>
  absl::Status ScanTable(const SegmentFile& file, kv::RevisionSpan span, bool fill_cache,
                         const VisitRecord& visit) const;
  absl::Status ScanAroundHoles(const Segment& segment, kv::RevisionSpan& rest,
                               const Visit& visit) const;

  FileSystem& files_;
  const std::string directory_;
  const std::unique_ptr<leveldb::Cache> blocks_;
  const std::unique_ptr<leveldb::Cache> tables_;  // of SegmentTable, which uses blocks_
  mutable std::atomic<bool> noticed_ = false;
};

}  // namespace pintle::server::storage
