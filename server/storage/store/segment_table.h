// SegmentTable: one open segment file, with its index in memory. It knows nothing of dead records.
//
// A failed read is repeated before it counts, and a damaged index is rebuilt in memory.
// Threads: any. Errors: DATA_LOSS with the reason alone; the caller names the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "kv/record/gap.h"
#include "server/storage/file_system.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/segment_damage.h"
#include "server/storage/store/table_block.h"

namespace pintle::server::storage {

// Read, not mapped: mapped pages would count as this process's memory.
class SegmentTable {
 public:
  static constexpr char kFileMissing[] = "the file is missing or cannot be opened";

  // `file` is null if it is missing.
  SegmentTable(std::unique_ptr<File> file, const SegmentInfo& info);

  bool has_own_index() const { return index_error_.empty(); }

  // Calls `visit` for the records in `span`, which lies within the segment, until it returns false.
  using Visit =
      absl::FunctionRef<bool(kv::Revision revision, std::string_view key, std::string_view value)>;
  absl::Status Scan(kv::RevisionSpan span, Visit visit) const;
  // Fills those of `wanted` that exist. They ascend, and lie within the segment. Adjacent blocks
  // take one read. After an error, `wanted` begins with the record that is unreadable.
  absl::Status Find(std::span<kv::RecordSlot* const>& wanted) const;
  void Prefetch(kv::Revision revision) const;

  // Reads the whole file. Null: it is intact.
  std::unique_ptr<SegmentDamage> FindDamage() const;

 private:
  class Cursor;

  // With zeros for what is unreadable.
  std::string ReadOrZeros(uint64_t offset, size_t size) const;
  std::vector<BlockPlace> ReadIndex(std::string_view footer) const;
  // The number of blocks if it lies behind them all.
  size_t BlockOf(kv::Revision revision) const;
  absl::Status ErrorOf(const Cursor& failed) const;
  void FindHoles(SegmentDamage& damage) const;

  const std::unique_ptr<File> file_;
  const SegmentInfo info_;
  std::string index_error_;
  std::vector<BlockPlace> blocks_;
};

}  // namespace pintle::server::storage
