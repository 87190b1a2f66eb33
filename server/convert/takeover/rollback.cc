#include "server/convert/takeover/rollback.h"

#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/etcd_writer.h"
#include "server/convert/takeover/export_member.h"
#include "server/convert/takeover/guard.h"
#include "server/convert/takeover/origin.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/set_aside.h"

namespace pintle::server::takeover {
namespace {

// Inside storage::kRollingBackPath and kRollbackReadyPath.
constexpr char kNewMember[] = "/new-member";
constexpr char kNewWal[] = "/new-wal";
constexpr char kWalDirFile[] = "/wal-dir";
// In the WAL directory.
constexpr char kWalCopy[] = "rollback.tmp";

Place Absolute(const Place& place) {
  return {storage::AbsolutePath(place.data_dir),
          place.wal_dir.empty() ? "" : storage::AbsolutePath(place.wal_dir)};
}

// The WAL directory may be on another disk, which must take the new log before anything is moved.
absl::Status CopySeparateWal(storage::FileSystem& files, const std::string& staged) {
  if (!files.Exists(staged + kWalDirFile)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::string wal_dir, files.ReadWhole(staged + kWalDirFile));
  PINTLE_ASSIGN_OR_RETURN(const std::string log,
                          files.ReadWhole(staged + kNewWal + "/" + kFirstEtcdWalName));
  const std::string copy = wal_dir + "/" + kWalCopy;
  if (files.ReadWhole(copy).value_or("") == log) return absl::OkStatus();
  return storage::WriteDurably(files, copy, log);
}

// Builds etcd's files, and holds the member's lock while `use` runs.
absl::Status WithStaged(storage::FileSystem& files, const Place& place,
                        absl::FunctionRef<absl::Status(const std::string&)> use) {
  PINTLE_ASSIGN_OR_RETURN(const auto source, offline::StoppedMember::Open(place));
  const Place& own = source->layout().own;
  // Claim's advice would name the subdirectory of a migrated member, not the flag's value.
  const absl::StatusOr<std::string> log = storage::LogFolderOf(files, own.data_dir);
  if (own.wal_dir.empty() && log.ok() && *log != own.data_dir + storage::kLogPath)
    return absl::FailedPreconditionError("use the --wal-dir that the member was started with");
  PINTLE_RETURN_IF_ERROR(source->layout().has_etcd_files()
                             ? CheckOrigin(files, place).status()
                             : CheckNoEtcdData(files, place.data_dir));
  PINTLE_ASSIGN_OR_RETURN(
      const auto claim,
      storage::DataDir::Claim(files, own.data_dir, source->identity().of_log(), {}, own.wal_dir));
  const std::string staging = place.data_dir + storage::kRollingBackPath;
  const std::string member = place.data_dir + storage::kMemberPath;
  const std::string wal_dir = place.wal_dir.empty() ? member + "/wal" : place.wal_dir;
  const bool inside = wal_dir.starts_with(member + "/");
  PINTLE_RETURN_IF_ERROR(files.RemoveFolder(staging));
  absl::Status staged =
      ExportMember(files, *source, staging + kNewMember + "/snap",
                   staging + (inside ? kNewMember + wal_dir.substr(member.size()) : kNewWal));
  if (staged.ok() && !inside) staged = storage::WriteDurably(files, staging + kWalDirFile, wal_dir);
  if (staged.ok()) staged = use(staging);
  staged.Update(files.RemoveFolder(staging));
  return staged;
}

// The old files stay on their disk.
absl::Status ReplaceSeparateWal(storage::FileSystem& files, const std::string& ready) {
  if (!files.Exists(ready + kWalDirFile)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::string wal_dir, files.ReadWhole(ready + kWalDirFile));
  PINTLE_RETURN_IF_ERROR(CopySeparateWal(files, ready));  // again, after an interruption
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(wal_dir));
  const std::string previous = storage::UnusedPath(files, wal_dir + "/before-rollback");
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, previous));
  for (const std::string& name : names) {
    if (name == kWalCopy || (!storage::IsLogEntry(name) && name != "pintle")) continue;
    PINTLE_RETURN_IF_ERROR(
        MoveIfPresent(files, absl::StrCat(wal_dir, "/", name), absl::StrCat(previous, "/", name)));
  }
  return MoveIfPresent(files, wal_dir + "/" + kWalCopy, wal_dir + "/" + kFirstEtcdWalName);
}

// Every step can be repeated.
absl::StatusOr<std::string> SwitchToEtcd(storage::FileSystem& files, const std::string& data_dir) {
  const std::string ready = data_dir + storage::kRollbackReadyPath;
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
  const std::string ready = place.data_dir + storage::kRollbackReadyPath;
  if (files.Exists(ready)) return SwitchToEtcd(files, place.data_dir);
  std::string previous;
  const auto commit = [&](const std::string& staging) {
    PINTLE_RETURN_IF_ERROR(CopySeparateWal(files, staging));
    // member/ is absent during the switch, and etcd would start a new cluster.
    PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(files, place.data_dir + storage::kFencePath));
    PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, staging, ready));
    PINTLE_ASSIGN_OR_RETURN(previous, SwitchToEtcd(files, place.data_dir));
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(WithStaged(files, place, commit));
  return previous;
}

absl::Status CheckRollBack(storage::FileSystem& files, const Place& given,
                           const std::function<void(const std::string&)>& inspect) {
  const Place place = Absolute(given);
  const auto look = [&](const std::string& staged) {
    inspect(staged + kNewMember + "/snap/db");
    return absl::OkStatus();
  };
  const std::string ready = place.data_dir + storage::kRollbackReadyPath;
  return files.Exists(ready) ? look(ready) : WithStaged(files, place, look);
}

}  // namespace pintle::server::takeover
