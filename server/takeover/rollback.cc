#include "server/takeover/rollback.h"

#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/backup/guard_file.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/set_aside.h"
#include "server/takeover/etcd_writer.h"
#include "server/takeover/export_member.h"
#include "server/takeover/guard.h"
#include "server/takeover/origin.h"

namespace pintle::server::takeover {
namespace {

constexpr char kStaging[] = "/rollback.unfinished";
constexpr char kReady[] = "/rollback.ready";
// Inside either of them.
constexpr char kNewMember[] = "/new-member";
constexpr char kNewWal[] = "/new-wal";
constexpr char kWalDirFile[] = "/wal-dir";

Place Absolute(const Place& place) {
  return {storage::AbsolutePath(place.data_dir),
          place.wal_dir.empty() ? "" : storage::AbsolutePath(place.wal_dir)};
}

absl::StatusOr<std::unique_ptr<storage::DataDir>> ClaimSource(storage::FileSystem& files,
                                                              const Place& place) {
  const bool migrated = storage::Locate(files, place).kind == storage::DataKind::kMigrated;
  const Place own = storage::Locate(files, place).own;
  const std::optional<storage::DataDirIdentity> identity = IdentityIn(files, own.data_dir);
  if (!identity)
    return absl::FailedPreconditionError(place.data_dir + " holds no readable Pintle data");
  // Claim's advice would name the subdirectory of a migrated member, not the flag's value.
  const absl::StatusOr<std::string> log = storage::LogFolderOf(files, own.data_dir);
  if (own.wal_dir.empty() && log.ok() && *log != own.data_dir + storage::kLogPath)
    return absl::FailedPreconditionError("use the --wal-dir that the member was started with");
  PINTLE_RETURN_IF_ERROR(migrated ? CheckOrigin(files, place).status()
                                  : CheckNoEtcdData(files, place.data_dir));
  return storage::DataDir::Claim(files, own.data_dir, {identity->cluster_id, identity->member_id},
                                 {}, own.wal_dir);
}

absl::Status Stage(storage::FileSystem& files, const Place& place, const storage::DataDir& source) {
  const std::string staging = place.data_dir + kStaging;
  const std::string member = place.data_dir + storage::kMemberPath;
  const std::string wal_dir = place.wal_dir.empty() ? member + "/wal" : place.wal_dir;
  const bool inside = wal_dir.starts_with(member + "/");
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(staging));
  absl::Status staged = ExportMember(
      files, storage::Locate(files, place).own, source.identity(), staging + kNewMember + "/snap",
      staging + (inside ? kNewMember + wal_dir.substr(member.size()) : kNewWal));
  if (staged.ok() && !inside) staged = storage::WriteDurably(files, staging + kWalDirFile, wal_dir);
  if (!staged.ok()) files.RemoveFolder(staging).IgnoreError();
  return staged;
}

// The WAL directory may be on another disk, so the new log is copied and the old files stay there.
absl::Status ReplaceSeparateWal(storage::FileSystem& files, const std::string& ready) {
  if (!files.Exists(ready + kWalDirFile)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::string wal_dir, files.ReadWhole(ready + kWalDirFile));
  PINTLE_ASSIGN_OR_RETURN(const std::string log,
                          files.ReadWhole(ready + kNewWal + "/" + kFirstEtcdWalName));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(wal_dir));
  const std::string previous = storage::UnusedPath(files, wal_dir + "/before-rollback");
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, previous));
  for (const std::string& name : names) {
    if (!name.ends_with(".wal") && !name.ends_with(".tmp") && name != "pintle" && name != "lock")
      continue;
    PINTLE_RETURN_IF_ERROR(
        MoveIfPresent(files, absl::StrCat(wal_dir, "/", name), absl::StrCat(previous, "/", name)));
  }
  return storage::WriteDurably(files, wal_dir + "/" + kFirstEtcdWalName, log);
}

// Every step can be repeated.
absl::StatusOr<std::string> SwitchToEtcd(storage::FileSystem& files, const std::string& data_dir) {
  const std::string ready = data_dir + kReady;
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::FileLock> lock,
                          files.Lock(ready + "/lock"));
  if (files.Exists(ready + kNewMember)) {
    for (const char* name : {storage::kMemberPath, storage::kMigratedPath}) {
      PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, data_dir + name, ready + name));
    }
    PINTLE_RETURN_IF_ERROR(ReplaceSeparateWal(files, ready));
    PINTLE_RETURN_IF_ERROR(
        MoveIfPresent(files, ready + kNewMember, data_dir + storage::kMemberPath));
  }
  PINTLE_RETURN_IF_ERROR(RemoveMigratedGuard(files, data_dir));
  std::string previous = storage::UnusedPath(files, data_dir + "/before-rollback");
  PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, ready, previous));
  return previous;
}

}  // namespace

absl::StatusOr<std::string> RollBack(storage::FileSystem& files, const Place& given) {
  const Place place = Absolute(given);
  if (files.Exists(place.data_dir + kReady)) return SwitchToEtcd(files, place.data_dir);
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DataDir> source,
                          ClaimSource(files, place));
  PINTLE_RETURN_IF_ERROR(Stage(files, place, *source));
  // member/ is absent during the switch, and etcd would start a new cluster.
  PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(files, place.data_dir + backup::kMigratedGuard));
  PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, place.data_dir + kStaging, place.data_dir + kReady));
  return SwitchToEtcd(files, place.data_dir);
}

absl::Status CheckRollBack(storage::FileSystem& files, const Place& given,
                           const std::function<void(const std::string&)>& inspect) {
  const Place place = Absolute(given);
  if (files.Exists(place.data_dir + kReady)) {
    inspect(place.data_dir + kReady + kNewMember + "/snap/db");
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DataDir> source,
                          ClaimSource(files, place));
  PINTLE_RETURN_IF_ERROR(Stage(files, place, *source));
  inspect(place.data_dir + kStaging + kNewMember + "/snap/db");
  return files.RemoveFolder(place.data_dir + kStaging);
}

absl::Status CheckNoPendingRollback(storage::FileSystem& files, const std::string& data_dir) {
  if (!files.Exists(data_dir + kReady)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a rollback to etcd was interrupted. Finish it: pintle rollback --data-dir=" + data_dir);
}

}  // namespace pintle::server::takeover
