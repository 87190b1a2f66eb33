// Origin: identifies the etcd files that a data directory was migrated from, so that a member/
// directory that was restored, replaced or used by etcd since is noticed instead of ignored.
//
// Files: docs/formats/data-dir.md. One thread at a time. etcd's database is read whole at the
// migration, and again only when its inode, size or change time differs.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "raft/types.h"
#include "server/convert/takeover/layout.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// Records etcd's present files in `own_dir`. `position`: the last entry in the migrated store.
absl::Status RecordOrigin(storage::FileSystem& files, const Place& etcd, const std::string& own_dir,
                          raft::Index position);

// Returns that position, or 0 if etcd has no usable files left. FAILED_PRECONDITION, naming both
// choices: member/ holds other data than was migrated. Nothing is changed then.
absl::StatusOr<raft::Index> CheckOrigin(storage::FileSystem& files, const Place& etcd);

// Tags member/ as older than Pintle's data. Restoring the same backup again yields the same
// database, and differs only in lacking this tag. The database is renamed, so that a job that
// copies it as a backup fails. Idempotent.
absl::Status MarkOriginOutdated(storage::FileSystem& files, const Place& etcd);

// FAILED_PRECONDITION: `database` is member/snap/db of a directory that Pintle has written to.
absl::Status CheckNotOutdated(storage::FileSystem& files, const std::string& database);

}  // namespace pintle::server::takeover
