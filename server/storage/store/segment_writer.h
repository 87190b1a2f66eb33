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
  // A segment goes to the disk in aligned pieces, one at a time: a sync of the WAL waits for no
  // more. A large piece takes a quarter of the CPU time per byte, since the page cache keeps it
  // in one folio and the disk gets one request.
  static constexpr size_t kMinPieceBytes = size_t{64} << 10;
  static constexpr size_t kMaxPieceBytes = size_t{1} << 20;
  // Pieces are large only while the WAL's own writes are.
  static size_t PieceBytesFor(uint64_t mean_batch_bytes);

  static absl::StatusOr<std::unique_ptr<SegmentWriter>> Create(const SegmentFiles& files,
                                                               uint64_t number,
                                                               size_t piece_bytes = kMinPieceBytes);

  // In ascending order. False after an error, which Finish returns.
  bool Add(std::string_view key, std::string_view value);
  uint64_t record_bytes() const { return info_.record_bytes; }

  absl::StatusOr<SegmentInfo> Finish();

 private:
  SegmentWriter(std::unique_ptr<File> file, uint64_t number, size_t piece_bytes);

  // Leaves less than a piece in the buffer.
  absl::Status WriteWholePieces();
  absl::Status Write(std::string_view piece, bool last);

  const std::unique_ptr<File> file_;
  const size_t piece_bytes_;
  std::string buffer_;
  TableBuilder table_{buffer_};
  SegmentInfo info_;
  KeyListBuilder key_list_;
  CompressionGuess guess_;
  absl::Status status_;
};

}  // namespace pintle::server::storage
