#include "server/archive/bucket/mount_guard.h"

#include <mntent.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "server/storage/file_system.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::archive {
namespace {

constexpr char kMountTable[] = "/proc/self/mounts";
constexpr char kConfiguredMounts[] = "/etc/fstab";

// Without the root, which is always mounted.
std::vector<std::string> MountPointsIn(const char* table) {
  std::vector<std::string> points;
  FILE* const file = setmntent(table, "re");
  if (file == nullptr) return points;
  mntent entry{};
  std::array<char, 8192> line{};
  while (getmntent_r(file, &entry, line.data(), line.size()) != nullptr) {
    if (entry.mnt_dir[0] == '/') points.push_back(storage::AbsolutePath(entry.mnt_dir));
  }
  endmntent(file);
  std::erase(points, "/");
  return points;
}

std::string WithoutSymlinks(const std::string& path) {
  std::error_code error;
  const std::string resolved = std::filesystem::weakly_canonical(path, error);
  return error ? path : storage::AbsolutePath(resolved);
}

bool IsAtOrBelow(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory + "/");
}

// Empty: it is on the root file system.
std::string MountPointOf(const std::string& path, const std::vector<std::string>& mounted) {
  const std::string resolved = WithoutSymlinks(path);
  std::string deepest;
  for (const std::string& point : mounted) {
    if (IsAtOrBelow(resolved, point) && point.size() > deepest.size()) deepest = point;
  }
  return deepest;
}

absl::Status NotMounted(const std::string& point, const std::string& source) {
  return absl::FailedPreconditionError(absl::StrCat(
      point, " is not mounted; mount it or, if the archive has moved for good, remove ", source));
}

}  // namespace

MountGuard::MountGuard(const std::string& root, std::string data_dir)
    : root_(storage::AbsolutePath(root)), data_dir_(std::move(data_dir)) {}

absl::Status MountGuard::Check() const {
  // This comes first, because it makes an automounter mount the directory.
  const std::string resolved = WithoutSymlinks(root_);
  const auto is_mounted = [](const std::string& point) {
    return std::ranges::count(MountPointsIn(kMountTable), WithoutSymlinks(point)) > 0;
  };
  for (const std::string& point : MountPointsIn(kConfiguredMounts)) {
    if ((IsAtOrBelow(root_, point) || IsAtOrBelow(resolved, point)) && !is_mounted(point))
      return NotMounted(point, absl::StrCat("it from ", kConfiguredMounts));
  }
  const std::string remembered = RememberedMount();
  if (!remembered.empty() && !is_mounted(remembered)) return NotMounted(remembered, NotePath());
  return absl::OkStatus();
}

absl::Status MountGuard::Remember() const {
  if (data_dir_.empty()) return absl::OkStatus();
  const std::vector<std::string> mounted = MountPointsIn(kMountTable);
  const std::string point = MountPointOf(root_, mounted);
  // A note on the same file system would be missing whenever it is needed.
  if (point.empty() || point == RememberedMount() || point == MountPointOf(data_dir_, mounted))
    return absl::OkStatus();
  const std::unique_ptr<storage::FileSystem> files = storage::MakePosixFileSystem();
  const std::string directory = storage::ParentOf(NotePath());
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*files, directory));
  return storage::WriteDurably(*files, NotePath(), absl::StrCat(root_, "\n", point, "\n"));
}

// A restore keeps fixtures/, and earlier releases ignore what it holds.
std::string MountGuard::NotePath() const { return data_dir_ + "/fixtures/archive-mount"; }

std::string MountGuard::RememberedMount() const {
  if (data_dir_.empty()) return "";
  const std::string note = base::ReadOrEmpty(NotePath());
  if (!note.starts_with(root_ + "\n/") || !note.ends_with('\n')) return "";
  return note.substr(root_.size() + 1, note.size() - root_.size() - 2);
}

}  // namespace pintle::server::archive
