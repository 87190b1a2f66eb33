#include "server/archive/bucket/directory_bucket.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/old_glibc.h"
#include "base/status_macros.h"
#include "server/archive/bucket/mount_guard.h"
#include "server/storage/file_system.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::archive {
namespace {

constexpr uint64_t kKeptFreeBytes = uint64_t{1} << 30;

class DirectoryBucket final : public Bucket {
 public:
  DirectoryBucket(std::string root, std::string data_dir)
      : root_(std::move(root)), data_dir_(std::move(data_dir)) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    PINTLE_RETURN_IF_ERROR(mount_.Check());
    // A full data disk must not stop the archive. The next Put tries again.
    mount_.Remember().IgnoreError();
    const std::string target = PathOf(path);
    const std::string directory = storage::ParentOf(target);
    const std::string partial = absl::StrCat(directory, "/.", target.substr(directory.size() + 1));
    absl::Status written = storage::MakeFolders(*files_, directory);
    if (written.ok()) written = CheckSpaceOfMember(bytes.size());
    if (written.ok()) written = Write(partial, bytes);
    if (written.ok()) written = files_->Rename(partial, target);
    if (written.ok()) return files_->SyncFolder(directory);
    files_->Remove(partial).IgnoreError();
    RemoveEmptyDirectories(directory);
    return written;
  }

  absl::StatusOr<std::string> Get(const std::string& path) override {
    const absl::StatusOr<uint64_t> bytes = files_->FileSize(PathOf(path));
    if (!bytes.ok()) {
      PINTLE_RETURN_IF_ERROR(mount_.Check());
      return bytes.status();
    }
    if (*bytes > kMaxFileBytes) return absl::DataLossError(PathOf(path) + " is too large");
    return files_->ReadWhole(PathOf(path));
  }

  absl::Status Remove(const std::string& path) override {
    const absl::Status removed = files_->Remove(PathOf(path));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    RemoveEmptyDirectories(storage::ParentOf(PathOf(path)));
    return absl::OkStatus();
  }

  absl::StatusOr<Listing> List(const std::string& directory) override {
    PINTLE_RETURN_IF_ERROR(mount_.Check());
    Listing listing;
    const absl::StatusOr<std::vector<std::string>> names = files_->List(PathOf(directory));
    if (absl::IsNotFound(names.status())) return listing;
    PINTLE_RETURN_IF_ERROR(names.status());
    for (const std::string& name : *names) {
      const std::string path = absl::StrCat(PathOf(directory), "/", name);
      struct stat entry {};
      if (stat(path.c_str(), &entry) != 0) {
        if (errno == ENOENT) continue;  // removed meanwhile
        return absl::ErrnoToStatus(errno, path);
      }
      if (S_ISDIR(entry.st_mode)) listing.directories.push_back(name);
      if (S_ISREG(entry.st_mode))
        listing.files.push_back({name, static_cast<uint64_t>(entry.st_size)});
    }
    return listing;
  }

  // A block device may be remote too, but nothing here can tell.
  bool LeavesMachine() override {
    constexpr std::array<uint32_t, 7> kNetworkTypes = {
        NFS_SUPER_MAGIC,  CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC, CEPH_SUPER_MAGIC,
        FUSE_SUPER_MAGIC, AFS_FS_MAGIC,     V9FS_MAGIC};
    struct statfs mounted {};
    return statfs(root_.c_str(), &mounted) == 0 &&
           std::ranges::count(kNetworkTypes, static_cast<uint32_t>(mounted.f_type)) > 0;
  }

 private:
  std::string PathOf(const std::string& path) const {
    return path.empty() ? root_ : absl::StrCat(root_, "/", path);
  }

  // As in S3, a directory ends with its last file.
  void RemoveEmptyDirectories(std::string directory) const {
    while (directory.size() > root_.size() && rmdir(directory.c_str()) == 0)
      directory = storage::ParentOf(directory);
  }

  absl::Status Write(const std::string& path, std::string_view bytes) {
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files_->OpenForWrite(path));
    PINTLE_RETURN_IF_ERROR(file->Truncate(0));
    PINTLE_RETURN_IF_ERROR(file->WriteAt(0, std::span(&bytes, 1)));
    return file->Sync();
  }

  absl::Status CheckSpaceOfMember(uint64_t bytes) {
    struct stat own {};
    struct stat member {};
    if (stat(root_.c_str(), &own) != 0 || stat(data_dir_.c_str(), &member) != 0 ||
        own.st_dev != member.st_dev)
      return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(const uint64_t free, files_->FreeBytes(root_));
    if (free >= kKeptFreeBytes + bytes) return absl::OkStatus();
    return absl::ResourceExhaustedError(
        root_ + " is on the member's disk, whose last gigabyte is kept for the member");
  }

  const std::string root_;
  const std::string data_dir_;
  const MountGuard mount_{root_, data_dir_};
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
};

}  // namespace

std::unique_ptr<Bucket> MakeDirectoryBucket(std::string root, std::string data_dir) {
  while (root.size() > 1 && root.ends_with('/')) root.pop_back();
  return std::make_unique<DirectoryBucket>(std::move(root), std::move(data_dir));
}

}  // namespace pintle::server::archive
