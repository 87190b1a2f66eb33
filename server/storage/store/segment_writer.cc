#include "server/storage/store/segment_writer.h"

#include <array>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/fatal.h"

namespace pintle::server::storage {
namespace {

// A table goes to the disk in pieces of this size, one at a time: the WAL's syncs wait for no more.
constexpr size_t kTablePieceBytes = size_t{64} << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<SegmentWriter>> SegmentWriter::Create(const SegmentFiles& files,
                                                                     uint64_t number) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> file,
                          files.file_system().OpenForWrite(files.PathOf(number)));
  return std::unique_ptr<SegmentWriter>(new SegmentWriter(std::move(file), number));
}

SegmentWriter::SegmentWriter(std::unique_ptr<File> file, uint64_t number)
    : file_(std::move(file)), info_{.number = number} {}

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
  if (buffer_.size() >= kTablePieceBytes) status_ = Write(/*last=*/false);
  return status_.ok();
}

absl::StatusOr<SegmentInfo> SegmentWriter::Finish() {
  PINTLE_RETURN_IF_ERROR(status_);
  const std::string footer = table_.Finish();
  if (buffer_.size() >= kTablePieceBytes) PINTLE_RETURN_IF_ERROR(Write(/*last=*/false));
  // LevelDB ignores what lies between a table's index and its footer.
  std::string_view rest = key_list_.Finish(info_);
  for (; rest.size() > kTablePieceBytes; rest.remove_prefix(kTablePieceBytes))
    PINTLE_RETURN_IF_ERROR(Write(/*last=*/false, rest.substr(0, kTablePieceBytes)));
  buffer_.append(rest).append(footer);
  PINTLE_RETURN_IF_ERROR(Write(/*last=*/true));
  info_.footer_hash = base::Hash64(footer, 0);
  base::FaultPoint("store.segment_synced");
  return info_;
}

absl::Status SegmentWriter::Write(bool last, std::string_view more) {
  const std::array<std::string_view, 2> pieces{buffer_, more};
  const uint64_t offset = info_.file_bytes, size = buffer_.size() + more.size();
  PINTLE_RETURN_IF_ERROR(file_->WriteAt(offset, pieces));
  base::FaultPoint("store.segment_written");
  PINTLE_RETURN_IF_ERROR(
      DieUnlessOkOrFull(last ? file_->Sync() : file_->WriteOut(offset, size), "writing the store"));
  info_.file_bytes += size;
  buffer_.clear();
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
