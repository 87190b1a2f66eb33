// Layout: whose files a data directory holds, etcd's or Pintle's or both, and how they are moved
// aside (docs/formats/data-dir.md). One thread at a time. Errors are one line and say what to do.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// Where the files of a member lie.
struct Place {
  std::string data_dir;
  std::string wal_dir;  // empty: in the data-dir
};

// Ours, beside etcd's.
Place Beside(const Place& etcd);

std::string EtcdWalFolder(const Place& etcd);

enum class Found {
  kNothingOfEtcd,  // ours alone, or nothing
  kEtcd,           // etcd's alone
  kTakenOver,      // both
};
Found Look(storage::FileSystem& files, const Place& etcd);

// nullopt: <data_dir>/member has no readable Pintle identity.
std::optional<storage::DataDirIdentity> IdentityIn(storage::FileSystem& files,
                                                   const std::string& data_dir);
// FAILED_PRECONDITION if that is because a later release wrote it: the data is not lost.
absl::Status CheckFormat(storage::FileSystem& files, const std::string& data_dir);
// FAILED_PRECONDITION if a restore has begun and there is no member's data: a start would found an
// empty cluster.
absl::Status CheckNoUnfinishedRestore(storage::FileSystem& files, const std::string& data_dir);

// For kNothingOfEtcd. Earlier releases let etcd start inside Pintle's own member/ directory, and a
// restore may be copied into it. FAILED_PRECONDITION, naming both choices, if such files hold keys.
absl::Status CheckNoEtcdData(storage::FileSystem& files, const std::string& data_dir);
// The same check; then moves etcd files without keys out of the guard's way.
absl::Status SetAsideEmptyEtcdData(storage::FileSystem& files, const std::string& data_dir);

// A durable rename.
absl::Status MoveIfPresent(storage::FileSystem& files, const std::string& from,
                           const std::string& to);

}  // namespace pintle::server::takeover
