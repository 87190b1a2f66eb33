// TakeOver: a member of ours goes on where an etcd member has stopped, with the same data-dir.
//
//   <data-dir>/member/            etcd's files, which are never changed
//   <data-dir>/pintle/            ours, as docs/formats/data-dir.md has it
//   <data-dir>/pintle/etcd*       which of etcd's databases it was made of (origin.h)
//   <data-dir>/pintle.unfinished/ what is being made; begun anew after a crash
//   <wal-dir>/pintle/             our log, with a --wal-dir outside member/
//
// The member stays who it was: ids, term, vote, log. Store and log are made beside, synced, and
// count with one rename. Members that stopped at different entries catch up by raft, as ever.
//
// One thread; memory: what etcd_wal.h takes, and a batch; room: as much again as etcd's database
// has in use. Errors are one line and say what to do; nothing has changed then.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/convert/backup/progress.h"
#include "server/convert/backup/restore.h"
#include "server/convert/takeover/etcd_member.h"
#include "server/convert/takeover/layout.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

struct TakenOver {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  raft::EntryId position;  // of the store
  raft::Index last;        // of the log
  std::string torn;        // what etcd's log lost at its end; empty: nothing
  backup::Restored content;
};
// Of kEtcd. `fresh`: the id of the new data-dir. Unless `drops_v2_keys`, those are an error.
absl::StatusOr<TakenOver> TakeOver(storage::FileSystem& files, const Place& etcd,
                                   storage::DataDirId fresh,
                                   const backup::StoppableProgress& progress,
                                   const EtcdSettings& settings = {}, bool drops_v2_keys = false);

// The conversion itself. `complete` runs on the new directory before it gets its name.
absl::StatusOr<TakenOver> Convert(storage::FileSystem& files, const Place& etcd,
                                  const EtcdMember& member, storage::DataDirId fresh,
                                  const backup::StoppableProgress& progress,
                                  absl::FunctionRef<absl::Status(const std::string&)> complete);
// Removes the result of Convert, or what an interrupted one has left.
absl::Status RemoveConverted(storage::FileSystem& files, const Place& etcd);

}  // namespace pintle::server::takeover
