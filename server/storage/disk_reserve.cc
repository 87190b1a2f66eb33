#include "server/storage/disk_reserve.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status_macros.h"

namespace pintle::server::storage {
namespace {

constexpr uint64_t kReserveChunkBytes = File::kMostZeros;
// Released beyond what a write needs, for the file system's metadata.
constexpr uint64_t kReleaseMarginBytes = uint64_t{128} << 10;
// With more free than this the reserve grows by one chunk a call, so as not to delay WAL syncs.
constexpr uint64_t kAmpleFreeBytes = uint64_t{1} << 30;
// Another thread or program may take what was released.
constexpr int kMaxReleases = 4;

bool IsOutOfSpace(const absl::Status& status) { return absl::IsResourceExhausted(status); }
template <typename T>
bool IsOutOfSpace(const absl::StatusOr<T>& result) {
  return IsOutOfSpace(result.status());
}

}  // namespace

// Syncs are never retried (file_system.h).
class DiskReserve::RetryingFileSystem final : public FileSystem {
 public:
  RetryingFileSystem(DiskReserve& reserve, FileSystem& inner, Share share)
      : reserve_(reserve), inner_(inner), share_(share) {}

  template <typename Operation>
  auto Retry(uint64_t bytes, const Operation& operation) {
    auto result = operation();
    for (int i = 0; i < kMaxReleases && IsOutOfSpace(result); ++i) {
      reserve_.Release(bytes + kReleaseMarginBytes, share_);
      result = operation();
    }
    return result;
  }

  absl::StatusOr<std::unique_ptr<File>> OpenForWrite(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return Retry(0, [&] { return inner_.Rename(from, to); });
  }
  absl::Status MakeFolder(const std::string& path) override {
    return Retry(0, [&] { return inner_.MakeFolder(path); });
  }
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    return Retry(0, [&] { return inner_.Lock(path); });
  }

  absl::StatusOr<std::unique_ptr<File>> OpenForRead(const std::string& path) override {
    return inner_.OpenForRead(path);
  }
  absl::StatusOr<std::string> ReadWhole(const std::string& path) override {
    return inner_.ReadWhole(path);
  }
  absl::StatusOr<uint64_t> FileSize(const std::string& path) override {
    return inner_.FileSize(path);
  }
  bool Exists(const std::string& path) override { return inner_.Exists(path); }
  absl::Status Remove(const std::string& path) override { return inner_.Remove(path); }
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    return inner_.List(folder);
  }
  absl::Status SyncFolder(const std::string& path) override { return inner_.SyncFolder(path); }
  absl::Status RemoveFolder(const std::string& path) override { return inner_.RemoveFolder(path); }
  absl::StatusOr<std::unique_ptr<FileLock>> LockUnchanged(const std::string& path) override {
    return inner_.LockUnchanged(path);
  }
  absl::StatusOr<uint64_t> FreeBytes(const std::string& path) override {
    return inner_.FreeBytes(path);
  }

 private:
  DiskReserve& reserve_;
  FileSystem& inner_;
  const Share share_;
};

class DiskReserve::RetryingFile final : public File {
 public:
  RetryingFile(RetryingFileSystem& files, std::unique_ptr<File> inner)
      : files_(files), inner_(std::move(inner)) {}

  absl::Status WriteAt(uint64_t offset, std::span<const std::string_view> pieces) override {
    uint64_t bytes = 0;
    for (const std::string_view piece : pieces) bytes += piece.size();
    return files_.Retry(bytes, [&] { return inner_->WriteAt(offset, pieces); });
  }
  absl::Status WriteUncached(uint64_t offset, std::string_view bytes) override {
    return files_.Retry(bytes.size(), [&] { return inner_->WriteUncached(offset, bytes); });
  }

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size, char* out) const override {
    return inner_->ReadAt(offset, size, out);
  }
  absl::StatusOr<size_t> ReadUncached(uint64_t offset, size_t size, char* out) override {
    return inner_->ReadUncached(offset, size, out);
  }
  absl::StatusOr<uint64_t> Size() const override { return inner_->Size(); }
  absl::Status Truncate(uint64_t size) override { return inner_->Truncate(size); }
  absl::Status Sync() override { return inner_->Sync(); }
  absl::Status WriteOut(uint64_t offset, uint64_t size) override {
    return inner_->WriteOut(offset, size);
  }

 private:
  RetryingFileSystem& files_;
  const std::unique_ptr<File> inner_;
};

absl::StatusOr<std::unique_ptr<File>> DiskReserve::RetryingFileSystem::OpenForWrite(
    const std::string& path) {
  const auto open = [&] { return inner_.OpenForWrite(path); };
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<File> file, Retry(0, open));
  return std::make_unique<RetryingFile>(*this, std::move(file));
}

DiskReserve::DiskReserve(std::shared_ptr<FileSystem> files, std::string path)
    : files_(std::move(files)), path_(std::move(path)), wrapped_(Wrap(*files_, Share::kAll)) {}

std::unique_ptr<FileSystem> DiskReserve::Wrap(FileSystem& inner, Share share) {
  return std::make_unique<RetryingFileSystem>(*this, inner, share);
}

uint64_t DiskReserve::size_bytes() const { return files_->FileSize(path_).value_or(0); }

void DiskReserve::Resize(uint64_t target_bytes, uint64_t keep_free_bytes) {
  const base::MutexLock lock(mutex_);
  target_bytes_ = target_bytes - target_bytes % kReserveChunkBytes;
  uint64_t size = size_bytes();
  if (size == target_bytes_) return;
  const absl::StatusOr<std::unique_ptr<File>> file = files_->OpenForWrite(path_);
  if (!file.ok()) return;
  if (size > target_bytes_) return (*file)->Truncate(target_bytes_).IgnoreError();
  for (size -= size % kReserveChunkBytes; size < target_bytes_; size += kReserveChunkBytes) {
    const uint64_t free = files_->FreeBytes(path_).value_or(0);
    if (free < keep_free_bytes + kReserveChunkBytes) return;
    if (!(*file)->WriteZeros(size, kReserveChunkBytes).ok() || free > kAmpleFreeBytes) return;
  }
}

void DiskReserve::Release(uint64_t bytes, Share share) {
  const base::MutexLock lock(mutex_);
  const uint64_t size = size_bytes();
  const uint64_t floor = share == Share::kHalf ? target_bytes_ / 2 : 0;
  // With that much free here, the write was to another disk.
  if (size <= floor || files_->FreeBytes(path_).value_or(0) >= bytes) return;
  const absl::StatusOr<std::unique_ptr<File>> file = files_->OpenForWrite(path_);
  if (!file.ok() || !(*file)->Truncate(size - std::min(bytes, size - floor)).ok()) return;
  (*file)->Sync().IgnoreError();  // a journal reuses blocks only once their release is committed
}

}  // namespace pintle::server::storage
