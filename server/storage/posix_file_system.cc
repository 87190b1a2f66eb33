#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/large_pages.h"
#include "base/status_macros.h"
#include "server/storage/descriptor.h"
#include "server/storage/file_system.h"
#include "server/storage/file_traffic.h"

namespace pintle::server::storage {
namespace {

alignas(File::kUncachedAlignment) std::array<char, File::kMostZeros> kZeros;  // nobody writes to it

absl::Status FromError(int error, std::string_view action, const std::string& path) {
  const std::string text = absl::StrCat(std::string(action), " ", path, ": ", strerror(error));
  switch (error) {
    case ENOENT:
      return absl::NotFoundError(text);
    case ENOSPC:
    case EDQUOT:
      return base::WithAdvice(absl::ResourceExhaustedError(text), "free space on that disk");
    case ENOTDIR:
      return base::WithAdvice(
          absl::FailedPreconditionError(text),
          "a file exists where a directory is expected: move it, or use another --data-dir");
    case EACCES:
    case EPERM:
    case EROFS:
      return base::WithAdvice(
          absl::PermissionDeniedError(text),
          error == EROFS
              ? "the file system is mounted read-only: check dmesg for the cause"
              : absl::StrCat("the user running Pintle (user ID ", geteuid(),
                             ") must own the directory: run chown -R, or use another --data-dir"));
    default:
      return absl::InternalError(text);
  }
}

absl::Status FromErrno(std::string_view action, const std::string& path) {
  return FromError(errno, action, path);
}

class PosixFile final : public File {
 public:
  PosixFile(int fd, std::string path, bool writable, Syncs syncs)
      : fd_(fd), path_(std::move(path)), writable_(writable), syncs_(syncs) {}

  absl::Status WriteAt(uint64_t offset, std::span<const std::string_view> pieces) override {
    if (!writable_) return ReadOnly();
    absl::InlinedVector<iovec, 2> parts;
    for (const auto piece : pieces) {
      if (!piece.empty()) parts.push_back({const_cast<char*>(piece.data()), piece.size()});
    }
    size_t next = 0;
    while (next < parts.size()) {
      const auto count = static_cast<int>(std::min<size_t>(parts.size() - next, IOV_MAX));
      const ssize_t written = pwritev(fd_.get(), &parts[next], count, static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return FromErrno("write", path_);
      offset += static_cast<uint64_t>(written);
      FileTraffic().Add(static_cast<uint64_t>(written));
      auto left = static_cast<size_t>(written);
      while (next < parts.size() && left >= parts[next].iov_len) left -= parts[next++].iov_len;
      if (left > 0) {
        parts[next].iov_base = static_cast<char*>(parts[next].iov_base) + left;
        parts[next].iov_len -= left;
      }
    }
    return absl::OkStatus();
  }

  absl::Status WriteUncached(uint64_t offset, std::string_view bytes) override {
    const auto write = [&] {
      return pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    };
    PINTLE_ASSIGN_OR_RETURN(const bool done, TryDirect("write", offset, bytes, write));
    return done ? absl::OkStatus() : File::WriteUncached(offset, bytes);
  }

  absl::StatusOr<size_t> ReadUncached(uint64_t offset, size_t size, char* out) override {
    const auto read = [&] { return pread(fd_.get(), out, size, static_cast<off_t>(offset)); };
    PINTLE_ASSIGN_OR_RETURN(const bool done, TryDirect("read", offset, {out, size}, read));
    return done ? size : ReadAt(offset, size, out);
  }

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size, char* out) const override {
    size_t have = 0;
    while (have < size) {
      const ssize_t got =
          pread(fd_.get(), out + have, size - have, static_cast<off_t>(offset + have));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return FromErrno("read", path_);
      if (got == 0) break;
      have += static_cast<size_t>(got);
    }
    FileTraffic().Add(have);
    return have;
  }

  void Prefetch(uint64_t offset, size_t size) const override {
    posix_fadvise(fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(size),
                  POSIX_FADV_WILLNEED);
  }

  void DropCache() const override { posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED); }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat info {};
    if (fstat(fd_.get(), &info) != 0) return FromErrno("stat", path_);
    return static_cast<uint64_t>(info.st_size);
  }

  absl::Status Truncate(uint64_t size) override {
    if (!writable_) return ReadOnly();
    if (ftruncate(fd_.get(), static_cast<off_t>(size)) != 0) return FromErrno("truncate", path_);
    return absl::OkStatus();
  }

  absl::Status Sync() override {
    if (syncs_ == Syncs::kNever) return absl::OkStatus();
    if (fdatasync(fd_.get()) != 0) return FromErrno("fdatasync", path_);
    return absl::OkStatus();
  }

  absl::Status WriteOut(uint64_t offset, uint64_t size) override {
    if (syncs_ == Syncs::kNever) return absl::OkStatus();
    const auto begin = static_cast<off64_t>(offset);
    int done = begin == 0 ? 0 : sync_file_range(fd_.get(), 0, begin, SYNC_FILE_RANGE_WAIT_BEFORE);
    if (done == 0)
      done = sync_file_range(fd_.get(), begin, static_cast<off64_t>(size), SYNC_FILE_RANGE_WRITE);
    // Some file systems do not know it; their Sync does it all.
    if (done != 0 && errno != ENOSYS && errno != EINVAL && errno != ESPIPE) {
      return FromErrno("sync_file_range", path_);
    }
    return absl::OkStatus();
  }

 private:
  // Makes the call with O_DIRECT. False: it has to be repeated through the page cache.
  // Not through a second descriptor: the file may have been renamed.
  template <typename Call>
  absl::StatusOr<bool> TryDirect(std::string_view action, uint64_t offset, std::string_view memory,
                                 const Call& call) {
    const auto address = reinterpret_cast<uintptr_t>(memory.data());
    if (!writable_ || syncs_ == Syncs::kNever ||
        (address | offset | memory.size()) % kUncachedAlignment != 0 ||
        fcntl(fd_.get(), F_SETFL, O_DIRECT) != 0)
      return false;
    const ssize_t count = call();
    const int error = count < 0 ? errno : 0;
    if (fcntl(fd_.get(), F_SETFL, 0) != 0) return FromErrno("fcntl", path_);
    if (count > 0) FileTraffic().Add(static_cast<uint64_t>(count));
    // After any other error, the file system may only have refused O_DIRECT.
    if (error == EIO || error == ENOSPC || error == EDQUOT) return FromError(error, action, path_);
    return std::cmp_equal(count, memory.size());
  }

  absl::Status ReadOnly() const {
    return absl::FailedPreconditionError(path_ + " was opened read-only");
  }

  const Descriptor fd_;
  const std::string path_;
  const bool writable_;
  const Syncs syncs_;
};

class PosixFileLock final : public FileLock {
 public:
  explicit PosixFileLock(int fd) : fd_(fd) {}

 private:
  const Descriptor fd_;
};

// The holder leaves its process id in the file, so that a refusal can name it.
std::string Holder(int fd) {
  char text[32];
  const ssize_t got = pread(fd, text, sizeof text, 0);
  std::string holder(text, got > 0 ? static_cast<size_t>(got) : 0);
  while (!holder.empty() && holder.back() == '\n') holder.pop_back();
  const bool is_number =
      !holder.empty() && holder.find_first_not_of("0123456789") == std::string::npos;
  return is_number ? "process " + holder : "another process";
}

class PosixFileSystem final : public FileSystem {
 public:
  explicit PosixFileSystem(Syncs syncs) : syncs_(syncs) {}

  absl::StatusOr<std::unique_ptr<File>> OpenForWrite(const std::string& path) override {
    const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return FromErrno("open", path);
    return std::make_unique<PosixFile>(fd, path, /*writable=*/true, syncs_);
  }

  absl::StatusOr<std::unique_ptr<File>> OpenForRead(const std::string& path) override {
    // A pipe is opened without waiting for whoever would write to it, and then cannot be read.
    const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return FromErrno("open", path);
    return std::make_unique<PosixFile>(fd, path, /*writable=*/false, syncs_);
  }

  absl::StatusOr<std::string> ReadWhole(const std::string& path) override {
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, OpenForRead(path));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
    std::string bytes;
    bytes.reserve(size);
    base::UseLargePages(bytes.data(), size);
    bytes.resize(size);
    PINTLE_ASSIGN_OR_RETURN(const size_t got, file->ReadAt(0, bytes.size(), bytes.data()));
    bytes.resize(got);
    return bytes;
  }

  absl::StatusOr<uint64_t> FileSize(const std::string& path) override {
    struct stat info {};
    if (stat(path.c_str(), &info) != 0) return FromErrno("stat", path);
    return static_cast<uint64_t>(info.st_size);
  }

  bool Exists(const std::string& path) override { return access(path.c_str(), F_OK) == 0; }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    if (rename(from.c_str(), to.c_str()) != 0) return FromErrno("rename", from);
    return absl::OkStatus();
  }

  absl::Status Remove(const std::string& path) override {
    if (unlink(path.c_str()) != 0) return FromErrno("remove", path);
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    DIR* dir = opendir(folder.c_str());
    if (dir == nullptr) return FromErrno("open directory", folder);
    std::vector<std::string> names;
    errno = 0;
    while (const dirent* entry = readdir(dir)) {
      const std::string name = entry->d_name;
      if (name != "." && name != "..") names.push_back(name);
    }
    const int error = errno;  // an unreadable folder must not look like an empty one
    closedir(dir);
    if (error != 0) return FromError(error, "read directory", folder);
    std::sort(names.begin(), names.end());
    return names;
  }

  absl::Status MakeFolder(const std::string& path) override {
    if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
      return FromErrno("create directory", path);
    struct stat info {};
    if (stat(path.c_str(), &info) != 0) return FromErrno("stat", path);
    if (!S_ISDIR(info.st_mode)) return absl::FailedPreconditionError(path + " is not a directory");
    return absl::OkStatus();
  }

  absl::Status SyncFolder(const std::string& path) override {
    if (syncs_ == Syncs::kNever) return absl::OkStatus();
    const Descriptor fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd.get() < 0) return FromErrno("open directory", path);
    return fsync(fd.get()) == 0 ? absl::OkStatus() : FromErrno("fsync directory", path);
  }

  absl::Status RemoveFolder(const std::string& path) override {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    return error ? FromError(error.value(), "remove directory", path) : absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override {
    Descriptor fd(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (fd.get() < 0) return FromErrno("open", path);
    if (flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno != EWOULDBLOCK) return FromErrno("lock", path);
      return absl::FailedPreconditionError(absl::StrCat(path, " is locked by ", Holder(fd.get())));
    }
    // For the reader of a refusal only: a full disk is no reason to refuse a lock.
    const std::string holder = absl::StrCat(getpid(), "\n");
    if (ftruncate(fd.get(), 0) == 0) {
      [[maybe_unused]] const ssize_t wrote = pwrite(fd.get(), holder.data(), holder.size(), 0);
    }
    return std::make_unique<PosixFileLock>(fd.Release());
  }

  absl::StatusOr<std::unique_ptr<FileLock>> LockUnchanged(const std::string& path) override {
    Descriptor fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.get() < 0) return FromErrno("open", path);
    if (flock(fd.get(), LOCK_SH | LOCK_NB) != 0) {
      if (errno != EWOULDBLOCK) return FromErrno("lock", path);
      return absl::FailedPreconditionError(path + " is locked by another process");
    }
    return std::make_unique<PosixFileLock>(fd.Release());
  }

  absl::StatusOr<uint64_t> FreeBytes(const std::string& path) override {
    struct statvfs info {};
    if (statvfs(path.c_str(), &info) != 0) return FromErrno("statvfs", path);
    return static_cast<uint64_t>(info.f_bavail) * info.f_frsize;
  }

 private:
  const Syncs syncs_;
};

}  // namespace

absl::Status File::WriteZeros(uint64_t offset, size_t size) {
  return WriteUncached(offset, {kZeros.data(), size});
}

std::unique_ptr<FileSystem> MakePosixFileSystem(Syncs syncs) {
  return std::make_unique<PosixFileSystem>(syncs);
}

}  // namespace pintle::server::storage
