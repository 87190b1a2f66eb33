#include "server/storage/store/segment_writer.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/fatal.h"

namespace pintle::server::storage {

size_t SegmentWriter::PieceBytesFor(uint64_t mean_batch_bytes) {
  return std::bit_ceil(std::clamp<uint64_t>(4 * mean_batch_bytes, kMinPieceBytes, kMaxPieceBytes));
}

absl::StatusOr<std::unique_ptr<SegmentWriter>> SegmentWriter::Create(const SegmentFiles& files,
                                                                     uint64_t number,
                                                                     size_t piece_bytes) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> file,
                          files.file_system().OpenForWrite(files.PathOf(number)));
  return std::unique_ptr<SegmentWriter>(new SegmentWriter(std::move(file), number, piece_bytes));
}

SegmentWriter::SegmentWriter(std::unique_ptr<File> file, uint64_t number, size_t piece_bytes)
    : file_(std::move(file)), piece_bytes_(piece_bytes), info_{.number = number} {
  buffer_.reserve(piece_bytes + kMinPieceBytes);
}

bool SegmentWriter::Add(std::string_view key, std::string_view value) {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  PINTLE_CHECK(id.has_value() && id->revision > info_.last, "a segment's records ascend");
  if (!status_.ok()) return false;
  if (info_.records++ == 0) info_.first = id->revision;
  info_.last = id->revision;
  info_.record_bytes += key.size() + value.size();
  key_list_.Add(id->revision, value);
  guess_.Add(value);
  table_.Add(key, value);
  if (!table_.is_block_full()) return true;
  table_.EndBlock(guess_.worth_it());
  guess_.NextBlock();
  if (buffer_.size() >= piece_bytes_) status_ = WriteWholePieces();
  return status_.ok();
}

absl::StatusOr<SegmentInfo> SegmentWriter::Finish() {
  PINTLE_RETURN_IF_ERROR(status_);
  const std::string footer = table_.Finish();
  // LevelDB ignores what lies between a table's index and its footer.
  for (std::string_view rest = key_list_.Finish(info_); !rest.empty();) {
    const std::string_view part = rest.substr(0, kMinPieceBytes);
    buffer_.append(part);
    rest.remove_prefix(part.size());
    PINTLE_RETURN_IF_ERROR(WriteWholePieces());
  }
  PINTLE_RETURN_IF_ERROR(Write(buffer_.append(footer), /*last=*/true));
  info_.footer_hash = base::Hash64(footer, 0);
  base::FaultPoint("store.segment_synced");
  return info_;
}

absl::Status SegmentWriter::WriteWholePieces() {
  std::string_view rest = buffer_;
  for (; rest.size() >= piece_bytes_; rest.remove_prefix(piece_bytes_))
    PINTLE_RETURN_IF_ERROR(Write(rest.substr(0, piece_bytes_), /*last=*/false));
  buffer_.erase(0, buffer_.size() - rest.size());
  return absl::OkStatus();
}

absl::Status SegmentWriter::Write(std::string_view piece, bool last) {
  const uint64_t offset = info_.file_bytes, size = piece.size();
  PINTLE_RETURN_IF_ERROR(file_->WriteAt(offset, std::span(&piece, 1)));
  base::FaultPoint("store.segment_written");
  PINTLE_RETURN_IF_ERROR(
      DieUnlessOkOrFull(last ? file_->Sync() : file_->WriteOut(offset, size), "writing the store"));
  info_.file_bytes += size;
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
