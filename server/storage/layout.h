// Whose files a data directory holds, and where they are (docs/formats/data-dir.md). No code
// outside server/storage spells these paths. Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

// Below Layout::own.data_dir. etcd has a kMemberPath too.
inline constexpr char kMemberPath[] = "/member";
inline constexpr char kLockPath[] = "/member/lock";
inline constexpr char kLogPath[] = "/member/log";
inline constexpr char kLogPlacePath[] = "/member/log.place";
inline constexpr char kPeersPath[] = "/member/peers";
inline constexpr char kStorePointerPath[] = "/member/store";
inline constexpr char kReservePath[] = "/member/reserve";
inline constexpr char kForcedPath[] = "/member/forced";
inline constexpr char kRecoverPath[] = "/member/recover";
inline constexpr char kRecoverTimePath[] = "/member/recover_time";
inline constexpr char kForkPath[] = "/member/meeting";
inline constexpr char kTimelineStatusPath[] = "/member/standing";
inline constexpr char kAbstainsPath[] = "/member/abstains";
inline constexpr char kUpgradeTimePath[] = "/member/upgrade_time";
inline constexpr char kDamagePath[] = "/member/damage";
inline constexpr char kLastBackupPath[] = "/member/last_backup";
inline constexpr char kRestoredLatestPath[] = "/member/restored_latest";
// Below --data-dir.
inline constexpr char kEtcdSnapPath[] = "/member/snap";  // as a regular file, it keeps etcd out
inline constexpr char kEtcdDatabasePath[] = "/member/snap/db";
inline constexpr char kOutdatedDatabasePath[] = "/member/snap/db.outdated";
inline constexpr char kEtcdWalPath[] = "/member/wal";
inline constexpr char kOutdatedTagPath[] = "/member/outdated";
inline constexpr char kMigratedPath[] = "/pintle";
inline constexpr char kMigratingPath[] = "/pintle.unfinished";
inline constexpr char kFencePath[] = "/proxy";  // keeps etcd out, with or without member/
inline constexpr char kRollingBackPath[] = "/rollback.unfinished";
inline constexpr char kRollbackReadyPath[] = "/rollback.ready";
inline constexpr char kStartEmptyPath[] = "/start-empty";
inline constexpr char kRestoringPath[] = "/restoring";  // also below --wal-dir
inline constexpr char kRestoringSuffix[] = ".restoring";

struct Place {
  std::string data_dir;
  std::string wal_dir;  // empty: in the data directory
};

enum class DataKind : uint8_t { kEmpty, kNative, kEtcd, kMigrated, kInterrupted };

struct Layout {
  DataKind kind = DataKind::kEmpty;
  Place own;                // of Pintle's files
  absl::Status finished{};  // if kInterrupted, an error that names the command to repeat

  bool has_etcd_files() const { return kind == DataKind::kEtcd || kind == DataKind::kMigrated; }
};
// `given`: --data-dir and --wal-dir.
Layout Locate(FileSystem& files, const Place& given);
// Deleting etcd's member/ would take this --wal-dir with it, or a link on the way there.
bool IsWalInEtcdFiles(const Place& etcd);
// Where a migration puts Pintle's files, or where an earlier release has put them.
Place Beside(const Place& etcd);

// Whether that file of a WAL directory belongs to a WAL, Pintle's or etcd's.
bool IsLogEntry(const std::string& name);
// Durably replaces `to` with a directory of the WAL's segments.
absl::Status CopyWal(FileSystem& files, const std::string& from, const std::string& to);
// Or absent, or with only kRestoringPath and `ignored` entries. The error calls it `flag`.
absl::Status CheckEmpty(FileSystem& files, const char* flag, const std::string& path,
                        absl::FunctionRef<bool(const std::string&)> ignored);

}  // namespace pintle::server::storage
