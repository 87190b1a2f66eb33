// Whose files a data directory holds, and where they are (docs/formats/data-dir.md). No code
// outside server/storage spells these paths. Only reads; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

// Below Layout::own.data_dir. etcd has a kMemberPath too.
inline constexpr char kMemberPath[] = "/member";
inline constexpr char kLockPath[] = "/member/lock";
inline constexpr char kLogPath[] = "/member/log";
inline constexpr char kPeersPath[] = "/member/peers";
inline constexpr char kReservePath[] = "/member/reserve";
inline constexpr char kForcedPath[] = "/member/forced";
inline constexpr char kRecoverPath[] = "/member/recover";
inline constexpr char kRecoverTimePath[] = "/member/recover_time";
inline constexpr char kMeetingPath[] = "/member/meeting";
inline constexpr char kStandingPath[] = "/member/standing";
inline constexpr char kAbstainsPath[] = "/member/abstains";
inline constexpr char kDamagePath[] = "/member/damage";
inline constexpr char kLastBackupPath[] = "/member/last_backup";
// Below --data-dir.
inline constexpr char kEtcdSnapPath[] = "/member/snap";  // as a regular file, it keeps etcd out
inline constexpr char kEtcdDatabasePath[] = "/member/snap/db";
inline constexpr char kOutdatedDatabasePath[] = "/member/snap/db.outdated";
inline constexpr char kEtcdWalPath[] = "/member/wal";
inline constexpr char kOutdatedTagPath[] = "/member/outdated";
inline constexpr char kMigratedPath[] = "/pintle";
inline constexpr char kMigratingPath[] = "/pintle.unfinished";

struct Place {
  std::string data_dir;
  std::string wal_dir;  // empty: in the data directory
};

enum class DataKind : uint8_t { kEmpty, kNative, kEtcd, kMigrated };

struct Layout {
  DataKind kind = DataKind::kEmpty;
  Place own;  // of Pintle's files

  bool has_etcd_files() const { return kind == DataKind::kEtcd || kind == DataKind::kMigrated; }
};
// `given`: --data-dir and --wal-dir.
Layout Locate(FileSystem& files, const Place& given);
// Where a migration puts Pintle's files.
Place Beside(const Place& etcd);

// The directory of the store that the pointer file names.
absl::StatusOr<std::string> ActiveStore(FileSystem& files, const std::string& own_dir);
// Without a readable pointer, only the oldest store is known to have been complete.
std::string ActiveOrOldestStore(FileSystem& files, const std::string& own_dir);

}  // namespace pintle::server::storage
