// Restore: a data-dir for one member of a new cluster, from a snapshot file of etcd's or of ours.
//
// All members that are restored from the same file with the same settings hold the same, at the
// same position of an empty log, and so form the cluster (docs/formats/backup.md). What is taken
// over: keys with their revisions and history, leases, users and roles, compactions, and the
// feature level with its hold. The old cluster's members, alarms and etcd versions are not.
//
// The files are built by storage::NewMember. An attempt that fails leaves its staging directory
// empty, so that a member without data does not start, unless it rejects the snapshot as corrupt.
// One thread; memory: a batch. Errors are one line and say what to do.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/convert/backup/progress.h"
#include "server/replica/local_member.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server::backup {

struct RestoreOptions {
  std::string data_dir;  // absent or empty
  std::string wal_dir;   // the same; not given: the log lies in the data-dir
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  std::vector<replica::ClusterMember> members;  // of the new cluster, sorted by id
  storage::DataDirId data_dir_id;               // drawn at random
  // The new revision is that much larger than the file's, so that nobody sees one twice.
  int64_t bump_revision = 0;
  // Nothing before the new revision can be read or watched: who knows older ones begins anew.
  bool mark_compacted = false;
  // The first leader raises the revision, and compacts (replica/membership/timeline.h).
  bool raise_revision = false;
};

struct Restored {
  int64_t revision = 1;
  int64_t records = 0;
  int64_t leases = 0;
  int64_t users = 0;
  int64_t roles = 0;
  std::vector<int64_t> empty_records;  // their revisions; they are left out
};

// The first check of Restore: the directories are absent or empty.
absl::Status CheckRestoreTarget(storage::FileSystem& files, const RestoreOptions& options);
absl::StatusOr<Restored> Restore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                 const RestoreOptions& options, const Progress& progress);

// A restore into directories that stay, as mount points must, and may still hold a member's data.
//
// StageRestore builds everything in restoring/ inside each, and removes only what earlier
// attempts have left. After a failure, the data directory's is empty, but stays: an earlier attempt
// may have moved the data away.
absl::StatusOr<Restored> StageRestore(storage::FileSystem& files, const EtcdSnapshot& snapshot,
                                      const RestoreOptions& options, const Progress& progress);
// Once the previous member/ and WAL have been moved away. It writes no data.
absl::Status ActivateRestore(storage::FileSystem& files, const RestoreOptions& options);

}  // namespace pintle::server::backup
