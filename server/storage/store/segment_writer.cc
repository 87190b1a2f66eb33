#include "server/storage/store/segment_writer.h"

#include <leveldb/env.h>
#include <leveldb/options.h>
#include <leveldb/table_builder.h>

#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/fatal.h"
#include "server/storage/store/segment_table.h"

namespace pintle::server::storage {
namespace {

// A table goes to the disk in pieces of this size, one at a time: the WAL's syncs wait for no more.
constexpr size_t kTablePieceBytes = size_t{64} << 10;
// Reading one record verifies and decompresses its whole block.
constexpr size_t kTableBlockBytes = size_t{4} << 10;

leveldb::Options TableOptions(bool compress) {
  leveldb::Options options;
  options.block_size = kTableBlockBytes;
  options.compression = compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  return options;
}

}  // namespace

// Keeps the first error, since LevelDB's statuses cannot express a full disk.
class SegmentWriter::Output final : public leveldb::WritableFile {
 public:
  explicit Output(std::unique_ptr<File> file) : file_(std::move(file)) {}

  // Writes before it appends, so that the footer is still in the buffer at the end.
  leveldb::Status Append(const leveldb::Slice& data) override {
    if (buffer_.size() >= kTablePieceBytes && status_.ok()) status_ = Write(/*last=*/false);
    buffer_.append(data.data(), data.size());
    return status_.ok() ? leveldb::Status::OK() : leveldb::Status::IOError("");
  }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override { return leveldb::Status::OK(); }
  leveldb::Status Close() override { return leveldb::Status::OK(); }

  const absl::Status& status() const { return status_; }

  // LevelDB ignores what lies between a table's index and its footer.
  absl::Status Finish(std::string_view key_list, SegmentInfo& info) {
    PINTLE_RETURN_IF_ERROR(status_);
    const std::string footer = buffer_.substr(buffer_.size() - SegmentTable::kFooterBytes);
    buffer_.resize(buffer_.size() - footer.size());
    for (; key_list.size() > kTablePieceBytes; key_list.remove_prefix(kTablePieceBytes))
      PINTLE_RETURN_IF_ERROR(Write(/*last=*/false, key_list.substr(0, kTablePieceBytes)));
    buffer_.append(key_list).append(footer);
    info.footer_hash = base::Hash64(footer, 0);
    info.file_bytes = offset_ + buffer_.size();
    return Write(/*last=*/true);
  }

 private:
  // The buffer, and `more` behind it.
  absl::Status Write(bool last, std::string_view more = {}) {
    const std::array<std::string_view, 2> pieces{buffer_, more};
    const size_t size = buffer_.size() + more.size();
    PINTLE_RETURN_IF_ERROR(file_->WriteAt(offset_, pieces));
    base::FaultPoint("store.segment_written");
    PINTLE_RETURN_IF_ERROR(DieUnlessOkOrFull(last ? file_->Sync() : file_->WriteOut(offset_, size),
                                             "writing the store"));
    offset_ += size;
    buffer_.clear();
    return absl::OkStatus();
  }

  const std::unique_ptr<File> file_;
  std::string buffer_;
  uint64_t offset_ = 0;
  absl::Status status_;
};

absl::StatusOr<std::unique_ptr<SegmentWriter>> SegmentWriter::Create(const SegmentFiles& files,
                                                                     uint64_t number) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> file,
                          files.file_system().OpenForWrite(files.PathOf(number)));
  return std::unique_ptr<SegmentWriter>(new SegmentWriter(std::move(file), number));
}

SegmentWriter::SegmentWriter(std::unique_ptr<File> file, uint64_t number)
    : output_(std::make_unique<Output>(std::move(file))), info_{.number = number} {
  builder_ =
      std::make_unique<leveldb::TableBuilder>(TableOptions(/*compress=*/true), output_.get());
}

SegmentWriter::~SegmentWriter() {
  if (builder_ != nullptr) builder_->Abandon();
}

bool SegmentWriter::Add(std::string_view key, std::string_view value) {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  PINTLE_CHECK(id.has_value() && id->revision > info_.last, "a segment's records ascend");
  if (info_.records++ == 0) info_.first = id->revision;
  info_.last = id->revision;
  info_.record_bytes += key.size() + value.size();
  key_list_.Add(id->revision, value);
  guess_.Add(value);
  SetCompression(guess_.worth_it());  // this record may end the block
  const uint64_t file_bytes = builder_->FileSize();
  builder_->Add({key.data(), key.size()}, {value.data(), value.size()});
  if (builder_->FileSize() != file_bytes) guess_.NextBlock();
  return output_->status().ok();
}

void SegmentWriter::SetCompression(bool compress) {
  if (std::exchange(compress_, compress) != compress)
    builder_->ChangeOptions(TableOptions(compress));
}

absl::StatusOr<SegmentInfo> SegmentWriter::Finish() {
  SetCompression(true);                                           // for the index
  static_cast<void>(std::exchange(builder_, nullptr)->Finish());  // the output has the error
  PINTLE_RETURN_IF_ERROR(output_->Finish(key_list_.Finish(info_), info_));
  base::FaultPoint("store.segment_synced");
  return info_;
}

}  // namespace pintle::server::storage
