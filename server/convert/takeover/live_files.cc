#include "server/convert/takeover/live_files.h"

#include "base/status_macros.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/origin.h"
#include "server/convert/takeover/take_over.h"
#include "server/storage/layout.h"

namespace pintle::server::takeover {
namespace {

std::string OwnDirectory(const std::string& data_dir) { return Beside({data_dir, ""}).data_dir; }

absl::Status RemoveCopyMarker(storage::FileSystem& files, const std::string& data_dir) {
  PINTLE_RETURN_IF_ERROR(files.Remove(OwnDirectory(data_dir) + kCopyMarker));
  return files.SyncFolder(OwnDirectory(data_dir));
}

}  // namespace

bool IsMigrated(storage::FileSystem& files, const std::string& data_dir) {
  if (!files.Exists(OwnDirectory(data_dir))) return false;
  return !files.Exists(OwnDirectory(data_dir) + kCopyMarker) ||
         (!files.Exists(data_dir + storage::kEtcdDatabasePath) &&
          files.Exists(data_dir + storage::kOutdatedDatabasePath));
}

bool IsFenced(storage::FileSystem& files, const std::string& data_dir) {
  return backup::IsGuardFile(files, data_dir + storage::kFencePath);
}

std::optional<EtcdVersion> NotedVersion(storage::FileSystem& files, const std::string& data_dir) {
  const absl::StatusOr<std::string> text = files.ReadWhole(data_dir + kVersionFile);
  return text.ok() ? std::optional(EtcdVersion::Parse(*text)) : std::nullopt;
}

absl::Status Commit(storage::FileSystem& files, const Place& etcd) {
  PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, etcd.data_dir + storage::kEtcdDatabasePath,
                                       etcd.data_dir + storage::kOutdatedDatabasePath));
  return RemoveCopyMarker(files, etcd.data_dir);
}

absl::Status Recover(storage::FileSystem& files, const Place& etcd) {
  if (!files.Exists(OwnDirectory(etcd.data_dir) + kCopyMarker)) return absl::OkStatus();
  return IsMigrated(files, etcd.data_dir) ? RemoveCopyMarker(files, etcd.data_dir)
                                          : RemoveConverted(files, etcd);
}

}  // namespace pintle::server::takeover
