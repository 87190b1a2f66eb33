// SegmentWriter: writes one new segment file with leveldb::TableBuilder.
//
// Snappy is most of the cost, and encrypted or compressed values gain nothing from it. After a
// block that hardly shrinks, up to 31 are stored as they are; any reader takes both.
//
// The file is synced by Finish, but its name is not. After an error the caller removes the file.
// Thread: one. Errors: those of the disk; a failed sync stops the process (fatal.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/segment_files.h"

namespace leveldb {
class TableBuilder;
}  // namespace leveldb

namespace pintle::server::storage {

class SegmentWriter {
 public:
  static absl::StatusOr<std::unique_ptr<SegmentWriter>> Create(const SegmentFiles& files,
                                                               uint64_t number);
  ~SegmentWriter();

  // In ascending order. False after an error, which Finish returns.
  bool Add(std::string_view key, std::string_view value);
  uint64_t record_bytes() const { return info_.record_bytes; }

  absl::StatusOr<SegmentInfo> Finish();

 private:
  class Output;

  SegmentWriter(std::unique_ptr<File> file, uint64_t number);

  void ChooseCompression();

  const std::unique_ptr<Output> output_;
  std::unique_ptr<leveldb::TableBuilder> builder_;  // null once finished
  SegmentInfo info_;
  uint64_t block_offset_ = 0;        // of the block under way, in the file
  uint64_t block_record_bytes_ = 0;  // likewise, what it holds
  int plain_blocks_ = 0;             // after the last block that was compressed
  int plain_blocks_left_ = 0;
};

}  // namespace pintle::server::storage
