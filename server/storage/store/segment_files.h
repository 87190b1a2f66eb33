// SegmentFiles: reads and removes the segment files of one directory, with a cache of open
// tables. Every reader of a segment comes through here, so this is where damage is noticed.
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
#include <span>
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
  SegmentFiles(FileSystem& files, std::string directory, int max_open_files);
  ~SegmentFiles();

  FileSystem& file_system() const { return files_; }
  std::string PathOf(uint64_t number) const;
  std::string CopiesPathOf(uint64_t number) const { return PathOf(number) + ".copies"; }
  // nullopt: the name is not that of a segment.
  static std::optional<uint64_t> NumberOf(std::string_view name);

  // Calls `visit` for the live records in `span`, until it returns false.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  absl::Status Scan(const Segment& segment, kv::RevisionSpan span, const Visit& visit) const;
  // As BackendReader::GetRecords, for slots within the segment. Dead records are left out.
  absl::Status GetRecords(const Segment& segment, std::span<kv::RecordSlot> slots) const;

  // Starts reading the block of `revision`, if the table is open.
  void Prefetch(const Segment& segment, kv::Revision revision) const;

  // Reads the whole file from the disk, and sets or clears its damage.
  absl::Status CheckForDamage(const SegmentFile& file) const;
  void Suspect(const SegmentFile& file) const;
  // Whether anything new has been noticed since the last call.
  bool TakeNoticed() const { return noticed_.exchange(false); }
  absl::Status Unreadable(const SegmentInfo& info, std::string_view why, const kv::Gap& gap) const;

  // Nothing may pin the file.
  absl::Status Remove(uint64_t number) const;

 private:
  absl::StatusOr<std::unique_ptr<File>> Open(const SegmentInfo& info) const;
  template <typename Use>
  absl::Status WithTable(const SegmentFile& file, const Use& use) const;
  absl::Status ScanAroundHoles(const Segment& segment, kv::RevisionSpan& rest,
                               const Visit& visit) const;

  FileSystem& files_;
  const std::string directory_;
  const std::unique_ptr<leveldb::Cache> tables_;  // of SegmentTable
  mutable std::atomic<bool> noticed_ = false;
};

}  // namespace pintle::server::storage
