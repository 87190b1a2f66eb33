// Checks of a data directory that may hold etcd's files or Pintle's or both, and how they are moved
// aside (docs/formats/data-dir.md). One thread at a time. Errors are one line and say what to do.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"
#include "server/storage/layout.h"

namespace pintle::server::takeover {

using storage::Beside;
using storage::Place;

std::string EtcdWalFolder(const Place& etcd);

// FAILED_PRECONDITION if a later release wrote the identity: the data is not lost.
absl::Status CheckFormat(storage::FileSystem& files, const std::string& data_dir);

// For a native or empty directory. Earlier releases let etcd start inside Pintle's own member/
// directory, and a restore may be copied into it. FAILED_PRECONDITION, naming both choices, if such
// files hold keys.
absl::Status CheckNoEtcdData(storage::FileSystem& files, const std::string& data_dir);
// The same check; then moves etcd files without keys out of the guard's way.
absl::Status SetAsideEmptyEtcdData(storage::FileSystem& files, const std::string& data_dir);

// Up to release 1.3.0, a migration put Pintle's WAL into a --wal-dir inside etcd's member/. This
// moves it into Pintle's own directory, and can be repeated after a crash.
absl::Status MoveWalOutOfEtcdFiles(storage::FileSystem& files, const Place& etcd);

// A durable rename.
absl::Status MoveIfPresent(storage::FileSystem& files, const std::string& from,
                           const std::string& to);

}  // namespace pintle::server::takeover
