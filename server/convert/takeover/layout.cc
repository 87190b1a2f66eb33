#include "server/convert/takeover/layout.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "absl/strings/str_format.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/storage/set_aside.h"

namespace pintle::server::takeover {
namespace {

// As a regular file, member/snap is the guard.
bool HasSnapDirectory(storage::FileSystem& files, const std::string& data_dir) {
  return files.Exists(data_dir + storage::kEtcdSnapPath + "/");
}

// member/wal may also be Pintle's --wal-dir; only etcd's segment names have a dash.
bool HasEtcdLog(storage::FileSystem& files, const std::string& data_dir) {
  const auto names = files.List(data_dir + storage::kEtcdWalPath);
  return names.ok() && std::ranges::any_of(*names, [](const std::string& name) {
           return name.ends_with(".wal") && name.find('-') != std::string::npos;
         });
}

bool IsUnusedDatabase(storage::FileSystem& files, const std::string& path) {
  if (!files.LockUnchanged(path).ok()) return false;
  const auto snapshot = backup::EtcdSnapshot::Open(files, path, backup::HashCheck::kSkipped);
  const auto stop = [](std::string_view, std::string_view) { return absl::CancelledError(); };
  return snapshot.ok() && (*snapshot)->database().ForEach(backup::kKeyBucket, stop).ok();
}

}  // namespace

std::string EtcdWalFolder(const Place& etcd) {
  return etcd.wal_dir.empty() ? etcd.data_dir + storage::kEtcdWalPath : etcd.wal_dir;
}

absl::Status CheckFormat(storage::FileSystem& files, const std::string& data_dir) {
  for (const char* name : storage::kIdentityCopies) {
    const auto text = files.ReadWhole(data_dir + storage::kMemberPath + name);
    const absl::Status status = storage::ParseIdentity(text.value_or("")).status();
    if (!absl::IsFailedPrecondition(status)) continue;
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s: %s/member. Start the release that wrote it", status.message(), data_dir));
  }
  return absl::OkStatus();
}

absl::Status CheckNoEtcdData(storage::FileSystem& files, const std::string& data_dir) {
  if (!HasSnapDirectory(files, data_dir) && !HasEtcdLog(files, data_dir)) return absl::OkStatus();
  if (IsUnusedDatabase(files, data_dir + storage::kEtcdDatabasePath)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrFormat(
      "%1$s/member contains both etcd's files and Pintle's: there are two sets of data, and "
      "neither was changed. To keep Pintle's data, move snap and wal out of %1$s/member; to use "
      "etcd's, move everything else out of it on every member",
      data_dir));
}

absl::Status SetAsideEmptyEtcdData(storage::FileSystem& files, const std::string& data_dir) {
  PINTLE_RETURN_IF_ERROR(CheckNoEtcdData(files, data_dir));
  if (!HasSnapDirectory(files, data_dir)) return absl::OkStatus();
  const auto set_aside = [&files](const std::string& path) {
    return MoveIfPresent(files, path, storage::UnusedPath(files, path + ".unused"));
  };
  if (HasEtcdLog(files, data_dir))
    PINTLE_RETURN_IF_ERROR(set_aside(data_dir + storage::kEtcdWalPath));
  return set_aside(data_dir + storage::kEtcdSnapPath);
}

// The directory may be on another disk, so the files are copied. Removing the note commits that.
absl::Status MoveWalOutOfEtcdFiles(storage::FileSystem& files, const Place& etcd) {
  const Place own = Beside(etcd);
  const auto identity = storage::IdentityIn(files, own.data_dir);
  const std::string home = own.data_dir + storage::kLogPath;
  std::error_code error;
  if (own.wal_dir.empty() || !identity.ok() || !storage::IsWalInEtcdFiles(etcd) ||
      std::filesystem::equivalent(own.wal_dir, home, error))
    return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(
      const auto claim,
      storage::DataDir::Claim(files, own.data_dir, identity->of_log(), {}, own.wal_dir));
  if (const absl::Status copied = storage::CopyWal(files, own.wal_dir, home); !copied.ok()) {
    base::LogWarning("cannot move the WAL out of {}, so do not delete that: {}", own.wal_dir,
                     copied.ToString());
    return files.RemoveFolder(home);
  }
  PINTLE_RETURN_IF_ERROR(files.Remove(own.data_dir + storage::kLogPlacePath));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(own.data_dir + storage::kMemberPath));
  base::LogInfo("moved the WAL out of etcd's files, to {}", home);
  return files.RemoveFolder(own.wal_dir);
}

absl::Status MoveIfPresent(storage::FileSystem& files, const std::string& from,
                           const std::string& to) {
  if (!files.Exists(from)) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(files.Rename(from, to));
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(storage::ParentOf(to)));
  return files.SyncFolder(storage::ParentOf(from));
}

}  // namespace pintle::server::takeover
