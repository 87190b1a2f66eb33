// SegmentWriter: writes one new segment file with leveldb::TableBuilder.
//
// The file is synced by Finish, but its name is not. After an error the caller removes the file.
// Thread: one. Errors: those of the disk; a failed sync stops the process (fatal.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/store/compression_guess.h"
#include "server/storage/store/key_list.h"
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

  void SetCompression(bool compress);

  const std::unique_ptr<Output> output_;
  std::unique_ptr<leveldb::TableBuilder> builder_;  // null once finished
  SegmentInfo info_;
  KeyListBuilder key_list_;
  CompressionGuess guess_;
  bool compress_ = true;
};

}  // namespace pintle::server::storage
