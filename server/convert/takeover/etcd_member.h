// EtcdMember: the files of one etcd member, opened whole: what it has promised, what it holds, who
// its cluster is, and where a member of ours takes up the log.
//
//   <data-dir>/member/wal/, or <wal-dir>/   the log (etcd_wal.h)
//   <data-dir>/member/snap/db               the database (backup/bolt_reader.h); its bucket `meta`
//                                           names the entry up to which it holds everything
//   <data-dir>/member/snap/<index>.snap.db  one that came from the leader and was not put there yet
//   <data-dir>/member/snap/*.snap           who the members were (etcd_members.h)
//
// Nothing is written; as long as it lives no etcd can open the database. Owner and thread: one at a
// time. Errors are one line and say what to do: FAILED_PRECONDITION: an etcd runs on these files,
// or has to be started once more; DATA_LOSS: damaged, so that etcd would not start either.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "raft/types.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/convert/backup/progress.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/replica/local_member.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

struct EtcdMember {
  std::unique_ptr<storage::FileLock> lock;
  std::unique_ptr<backup::EtcdSnapshot> database;
  std::unique_ptr<EtcdWal> wal;
  // The database, and what follows in the log without changing its content, is everything up to
  // here.
  raft::EntryId position;
  // Behind it the log is taken over: from before `position`, so that others who are behind get what
  // they lack.
  raft::EntryId base;
  raft::ConfState conf_state;  // at both
  std::vector<replica::ClusterMember> members;
  EtcdSettings settings;
};

// A progress callback that does nothing.
inline absl::Status Unreported(const char*, uint64_t, uint64_t) { return absl::OkStatus(); }

// `wal_dir`: etcd's; empty: in the data-dir.
absl::StatusOr<EtcdMember> OpenEtcdMember(storage::FileSystem& files, const std::string& data_dir,
                                          const std::string& wal_dir,
                                          const backup::StoppableProgress& progress,
                                          const EtcdSettings& settings = {});

// The same while etcd runs, without the lock: `snapshot` is a file from its Maintenance.Snapshot,
// and `wal` was opened before that was taken.
absl::StatusOr<EtcdMember> OpenRunningEtcdMember(storage::FileSystem& files,
                                                 const std::string& data_dir,
                                                 std::unique_ptr<EtcdWal> wal,
                                                 const std::string& snapshot,
                                                 const EtcdSettings& settings);

// Keeps etcd from opening its database. FAILED_PRECONDITION: etcd is running.
absl::StatusOr<std::unique_ptr<storage::FileLock>> LockOutEtcd(storage::FileSystem& files,
                                                               const std::string& data_dir,
                                                               const std::string& wal_folder);

// The newest transaction of the database: another one when etcd has run since. 0: there is none.
uint64_t DatabaseVersion(storage::FileSystem& files, const std::string& data_dir);

}  // namespace pintle::server::takeover
