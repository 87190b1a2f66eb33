// SegmentWriter: writes one new segment file.
//
// The file is synced by Finish, but its name is not. After an error the caller removes the file.
// Thread: one. Errors: those of the disk; a failed sync stops the process (fatal.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/store/compression_guess.h"
#include "server/storage/store/key_list.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/segment_files.h"
#include "server/storage/store/table_builder.h"

namespace pintle::server::storage {

class SegmentWriter {
 public:
  static absl::StatusOr<std::unique_ptr<SegmentWriter>> Create(const SegmentFiles& files,
                                                               uint64_t number);

  // In ascending order. False after an error, which Finish returns.
  bool Add(std::string_view key, std::string_view value);
  uint64_t record_bytes() const { return info_.record_bytes; }

  absl::StatusOr<SegmentInfo> Finish();

 private:
  SegmentWriter(std::unique_ptr<File> file, uint64_t number);

  // The buffer, and `more` behind it.
  absl::Status Write(bool last, std::string_view more = {});

  const std::unique_ptr<File> file_;
  std::string buffer_;
  TableBuilder table_{buffer_};
  SegmentInfo info_;
  KeyListBuilder key_list_;
  CompressionGuess guess_;
  absl::Status status_;
};

}  // namespace pintle::server::storage
