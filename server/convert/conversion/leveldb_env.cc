#include "server/convert/conversion/leveldb_env.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "absl/strings/str_format.h"
#include "server/convert/conversion/leveldb_manifest.h"

namespace pintle::server::conversion {
namespace {

// What the disk does not return (EIO) is as lost as what fails its checksum.
leveldb::Status ReadFailure(const absl::Status& status) {
  return leveldb::Status::Corruption(std::string(status.message()));
}

// LevelDB opens only files that must exist. It would report a missing table as a missing key.
leveldb::Status ToLeveldb(const absl::Status& status) {
  if (status.ok()) return leveldb::Status::OK();
  if (absl::IsNotFound(status)) return ReadFailure(status);
  return leveldb::Status::IOError(std::string(status.message()));
}

class BytesInput final : public leveldb::SequentialFile {
 public:
  explicit BytesInput(std::string bytes) : bytes_(std::move(bytes)) {}

  leveldb::Status Read(size_t size, leveldb::Slice* result, char* scratch) override {
    *result = leveldb::Slice(scratch, bytes_.copy(scratch, size, at_));
    return Skip(result->size());
  }
  leveldb::Status Skip(uint64_t size) override {
    at_ += std::min<uint64_t>(size, bytes_.size() - at_);
    return leveldb::Status::OK();
  }

 private:
  const std::string bytes_;
  size_t at_ = 0;
};

class TableInput final : public leveldb::RandomAccessFile {
 public:
  explicit TableInput(std::unique_ptr<storage::File> file) : file_(std::move(file)) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    const absl::StatusOr<size_t> got = file_->ReadAt(offset, size, scratch);
    *result = leveldb::Slice(scratch, got.value_or(0));
    return got.ok() ? leveldb::Status::OK() : ReadFailure(got.status());
  }

 private:
  const std::unique_ptr<storage::File> file_;
};

class SilentLogger final : public leveldb::Logger {
 public:
  void Logv(const char* /*format*/, std::va_list /*arguments*/) override {}
};

}  // namespace

class LeveldbEnv::OutputFile final : public leveldb::WritableFile {
 public:
  // Without a file, everything is discarded.
  OutputFile(const LeveldbEnv& env, std::unique_ptr<storage::File> file)
      : env_(env), file_(std::move(file)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (file_ == nullptr) return leveldb::Status::OK();
    if (env_.cancelled_) return leveldb::Status::IOError("the store is closing");
    const std::string_view bytes(data.data(), data.size());
    const uint64_t offset = std::exchange(size_, size_ + bytes.size());
    return ToLeveldb(file_->WriteAt(offset, std::span(&bytes, 1)));
  }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Close() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override { return leveldb::Status::OK(); }

 private:
  const LeveldbEnv& env_;
  const std::unique_ptr<storage::File> file_;
  uint64_t size_ = 0;
};

void LeveldbEnv::RunJobs() {
  while (!jobs_.empty()) {
    for (const auto& [function, argument] : std::exchange(jobs_, {})) function(argument);
  }
}

void LeveldbEnv::CancelJobs() {
  cancelled_ = true;
  RunJobs();
}

leveldb::Status LeveldbEnv::NewSequentialFile(const std::string& name,
                                              leveldb::SequentialFile** file) {
  *file = nullptr;
  // A later log goes with a memtable that was never flushed.
  if (name.ends_with(".log") && name != named_log_) {
    *file = new BytesInput("");
    return leveldb::Status::OK();
  }
  // A failure to open, such as EMFILE, says nothing about the data.
  if (const auto opened = files_.OpenForRead(name); !opened.ok()) return ToLeveldb(opened.status());
  absl::StatusOr<std::string> bytes = files_.ReadWhole(name);
  if (!bytes.ok()) return ReadFailure(bytes.status());
  const std::string folder = name.substr(0, name.rfind('/'));
  if (name.starts_with(folder + "/MANIFEST-")) {
    const std::optional<IntactManifest> intact = CheckManifest(*bytes);
    if (!intact) return leveldb::Status::Corruption(name, "edits are missing or out of order");
    bytes->resize(intact->bytes);
    named_log_ = absl::StrFormat("%s/%06d.log", folder, intact->log);
    if (intact->log != 0 && !files_.Exists(named_log_))
      return leveldb::Status::Corruption(named_log_, "the MANIFEST's log is missing");
  }
  *file = new BytesInput(*std::move(bytes));
  return leveldb::Status::OK();
}

leveldb::Status LeveldbEnv::NewRandomAccessFile(const std::string& name,
                                                leveldb::RandomAccessFile** file) {
  absl::StatusOr<std::unique_ptr<storage::File>> opened = files_.OpenForRead(name);
  *file = nullptr;
  if (!opened.ok()) return ToLeveldb(opened.status());
  *file = new TableInput(*std::move(opened));
  return leveldb::Status::OK();
}

leveldb::Status LeveldbEnv::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  *file = nullptr;
  if (cancelled_) return leveldb::Status::IOError("the store is closing");
  absl::StatusOr<std::unique_ptr<storage::File>> opened = files_.OpenForWrite(name);
  const absl::Status emptied = opened.ok() ? (*opened)->Truncate(0) : opened.status();
  if (!emptied.ok()) return ToLeveldb(emptied);
  *file = new OutputFile(*this, name.ends_with(".log") ? nullptr : *std::move(opened));
  return leveldb::Status::OK();
}

leveldb::Status LeveldbEnv::GetChildren(const std::string& folder,
                                        std::vector<std::string>* names) {
  const absl::StatusOr<std::vector<std::string>> found = files_.List(folder);
  *names = found.value_or(std::vector<std::string>());
  return ToLeveldb(found.status());
}

leveldb::Status LeveldbEnv::RemoveFile(const std::string& name) {
  return ToLeveldb(files_.Remove(name));
}

leveldb::Status LeveldbEnv::CreateDir(const std::string& name) {
  return ToLeveldb(files_.MakeFolder(name));
}

leveldb::Status LeveldbEnv::GetFileSize(const std::string& name, uint64_t* size) {
  const absl::StatusOr<uint64_t> found = files_.FileSize(name);
  *size = found.value_or(0);
  return ToLeveldb(found.status());
}

leveldb::Status LeveldbEnv::RenameFile(const std::string& from, const std::string& to) {
  return ToLeveldb(files_.Rename(from, to));
}

leveldb::Status LeveldbEnv::LockFile(const std::string& /*name*/, leveldb::FileLock** lock) {
  *lock = new leveldb::FileLock;
  return leveldb::Status::OK();
}

leveldb::Status LeveldbEnv::UnlockFile(leveldb::FileLock* lock) {
  delete lock;
  return leveldb::Status::OK();
}

void LeveldbEnv::Schedule(void (*function)(void*), void* argument) {
  jobs_.emplace_back(function, argument);
}

void LeveldbEnv::StartThread(void (*function)(void*), void* argument) {
  Schedule(function, argument);
}

leveldb::Status LeveldbEnv::GetTestDirectory(std::string* /*path*/) {
  return leveldb::Status::NotSupported("test directories");
}

leveldb::Status LeveldbEnv::NewLogger(const std::string& /*name*/, leveldb::Logger** logger) {
  *logger = new SilentLogger;
  return leveldb::Status::OK();
}

}  // namespace pintle::server::conversion
