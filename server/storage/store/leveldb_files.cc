#include "server/storage/store/leveldb_files.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>

#include "base/byte_codec.h"
#include "base/fault_point.h"
#include "server/storage/fatal.h"
#include "server/storage/store/leveldb_manifest.h"

namespace pintle::server::storage {
namespace {

// Tables go to the disk in parts of this size, one at a time: the log's syncs wait for no more.
constexpr size_t kBufferBytes = size_t{64} << 10;

// Records of a log, or of a MANIFEST, as LevelDB writes them: a head of seven bytes and a part, in
// turn; between two of them zeros, where less than a head is left of a block.
class RecordParts {
 public:
  // Keeps so much of a record.
  explicit RecordParts(size_t most_bytes) : most_bytes_(most_bytes) {}

  // The record, once it is whole.
  const std::string* Take(std::string_view written) {
    if (std::exchange(in_part_, false)) {
      record_.append(written.substr(0, most_bytes_ - record_.size()));
      return is_last_ ? &record_ : nullptr;
    }
    if (written.size() < LeveldbRecord::kHeadBytes) return nullptr;
    const char type = written[LeveldbRecord::kTypeAt];
    if (LeveldbRecord::IsFront(type)) record_.clear();
    is_last_ = LeveldbRecord::IsEnd(type);
    in_part_ = true;
    return nullptr;
  }

 private:
  const size_t most_bytes_;
  std::string record_;
  bool in_part_ = false;
  bool is_last_ = false;
};

class BufferedFile final : public leveldb::WritableFile {
 public:
  BufferedFile(FileSystem& files, FileWatch& watch, std::string name, bool is_manifest,
               std::unique_ptr<File> file)
      : files_(files),
        watch_(watch),
        name_(std::move(name)),
        is_manifest_(is_manifest),
        file_(std::move(file)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (is_manifest_) return AppendEdit({data.data(), data.size()});
    if (buffer_.size() + data.size() < kBufferBytes) {
      buffer_.append(data.data(), data.size());
      return leveldb::Status::OK();
    }
    return Write({data.data(), data.size()});
  }
  // LevelDB says so after each block. Nothing has to leave before Sync, and what a manifest says
  // must not: the system may write at any time what it was given.
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Close() override {
    const leveldb::Status status = Write({});
    file_.reset();
    return status;
  }

  leveldb::Status Sync() override {
    if (watch_.frozen()) return Frozen(name_);
    const leveldb::Status written = Write({});
    if (!written.ok()) return written;
    base::FaultPoint(is_manifest_ ? "store.before_manifest_sync" : "store.before_table_sync");
    const leveldb::Status synced = Checked(file_->Sync());
    base::FaultPoint(is_manifest_ ? "store.after_manifest_sync" : "store.after_table_sync");
    return synced;
  }

 private:
  // Edits leave when they are synced, and not before.
  leveldb::Status AppendEdit(std::string_view part) {
    buffer_.append(part);
    const std::string* edit = edits_.Take(part);
    if (edit == nullptr) return leveldb::Status::OK();
    if (watch_.frozen()) return Frozen(name_);
    return Checked(watch_.BeforeEdit(*edit));
  }

  // What is gathered, and `more` behind it.
  leveldb::Status Write(std::string_view more) {
    if (buffer_.empty() && more.empty()) return leveldb::Status::OK();
    if (watch_.frozen()) return Frozen(name_);
    if (is_manifest_) {  // the names of the tables before the bytes that speak of them
      base::FaultPoint("store.before_manifest_folder_sync");
      const leveldb::Status folder = Checked(files_.SyncFolder(name_.substr(0, name_.rfind('/'))));
      if (!folder.ok()) return folder;
    }
    const std::string_view pieces[] = {buffer_, more};
    const absl::Status status = file_->WriteAt(offset_, pieces);
    if (!status.ok()) {
      watch_.Note(status);
      return ToLeveldb(status, name_);
    }
    const uint64_t from = std::exchange(offset_, offset_ + buffer_.size() + more.size());
    buffer_.clear();
    const uint64_t bytes = offset_ - from;
    if (is_manifest_ || bytes < kBufferBytes) return leveldb::Status::OK();  // Sync follows
    return Checked(file_->WriteOut(from, bytes));
  }

  leveldb::Status Checked(const absl::Status& status) {
    watch_.Note(status);
    if (!absl::IsResourceExhausted(status)) DieUnlessOk(status, "writing the store");
    return ToLeveldb(status, name_);
  }

  FileSystem& files_;
  FileWatch& watch_;
  const std::string name_;
  const bool is_manifest_;
  std::unique_ptr<File> file_;
  std::string buffer_;
  uint64_t offset_ = 0;
  RecordParts edits_{SIZE_MAX};
};

class SinkFile final : public leveldb::WritableFile {
 public:
  explicit SinkFile(FileWatch& watch) : watch_(watch) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    const std::string* front = batches_.Take({data.data(), data.size()});
    if (front == nullptr) return leveldb::Status::OK();
    base::ByteReader reader(*front);
    uint64_t sequence = 0;
    uint32_t count = 0;
    if (reader.TakeFixed64(sequence) && reader.TakeFixed32(count))
      watch_.NoteSequence(sequence + count);
    return leveldb::Status::OK();
  }
  leveldb::Status Close() override { return leveldb::Status::OK(); }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override { return leveldb::Status::OK(); }

 private:
  static constexpr size_t kBatchHeadBytes = 12;

  FileWatch& watch_;
  RecordParts batches_{kBatchHeadBytes};
};

class TableFile final : public leveldb::RandomAccessFile {
 public:
  TableFile(std::string name, std::unique_ptr<File> file)
      : name_(std::move(name)), file_(std::move(file)) {}

  // Fewer bytes than asked for at the end of the file: LevelDB checks what it got.
  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    const absl::StatusOr<size_t> got = file_->ReadAt(offset, size, scratch);
    *result = leveldb::Slice(scratch, got.ok() ? *got : 0);
    return got.ok() ? leveldb::Status::OK() : Unreadable(got.status(), name_);
  }

 private:
  const std::string name_;
  const std::unique_ptr<File> file_;
};

class BytesFile final : public leveldb::SequentialFile {
 public:
  explicit BytesFile(std::string bytes) : bytes_(std::move(bytes)) {}

  leveldb::Status Read(size_t size, leveldb::Slice* result, char* scratch) override {
    const size_t got = std::min(size, bytes_.size() - at_);
    if (got > 0) std::memcpy(scratch, bytes_.data() + at_, got);
    at_ += got;
    *result = leveldb::Slice(scratch, got);
    return leveldb::Status::OK();
  }
  leveldb::Status Skip(uint64_t size) override {
    at_ += std::min<uint64_t>(size, bytes_.size() - at_);
    return leveldb::Status::OK();
  }

 private:
  const std::string bytes_;
  size_t at_ = 0;
};

}  // namespace

leveldb::Status Frozen(const std::string& name) {
  return leveldb::Status::IOError(name, "an earlier write failed; further writes are rejected");
}

leveldb::Status ToLeveldb(const absl::Status& status, const std::string& name) {
  if (status.ok()) return leveldb::Status::OK();
  const std::string text(status.message());
  return absl::IsNotFound(status) ? leveldb::Status::NotFound(name, text)
                                  : leveldb::Status::IOError(name, text);
}

leveldb::Status Unreadable(const absl::Status& status, const std::string& name) {
  return leveldb::Status::Corruption(name, std::string(status.message()));
}

std::unique_ptr<leveldb::WritableFile> MakeBufferedFile(FileSystem& files, FileWatch& watch,
                                                        std::string name, bool is_manifest,
                                                        std::unique_ptr<File> file) {
  return std::make_unique<BufferedFile>(files, watch, std::move(name), is_manifest,
                                        std::move(file));
}

std::unique_ptr<leveldb::WritableFile> MakeSinkFile(FileWatch& watch) {
  return std::make_unique<SinkFile>(watch);
}

std::unique_ptr<leveldb::RandomAccessFile> MakeTableFile(std::string name,
                                                         std::unique_ptr<File> file) {
  return std::make_unique<TableFile>(std::move(name), std::move(file));
}

std::unique_ptr<leveldb::SequentialFile> MakeSequentialFile(std::string bytes) {
  return std::make_unique<BytesFile>(std::move(bytes));
}

}  // namespace pintle::server::storage
