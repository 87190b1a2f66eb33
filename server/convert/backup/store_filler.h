// FillStore: a new store, from an etcd database: keys with their revisions and history, leases,
// users and roles, compactions. What else it begins with is a StoreBeginning.
//
// One thread; memory: a batch. Errors: DATA_LOSS, the database is damaged, and what the disk and
// `progress` say; the store is of no use then.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "raft/types.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/progress.h"
#include "server/convert/backup/restore.h"
#include "server/replica/feature_level.h"
#include "server/replica/local_member.h"

namespace pintle::server::backup {

struct StoreBeginning {
  // The store holds everything up to here.
  raft::EntryId position;
  raft::ConfState conf_state;
  std::vector<replica::ClusterMember> members;  // sorted by id
  // A member goes on with what it has; else a new cluster begins, all of whose members have the
  // same content, and with it the same hash chain. A member's alarms stay, its compactions are done
  // once more, since others may have got further with them, and it has no hash chain until the
  // leader begins one (kTakenOverMeta).
  bool goes_on = false;
  int64_t bump_revision = 0;    // RestoreOptions
  bool mark_compacted = false;  // RestoreOptions
  // Unless it goes on: what the new timeline continues, and whether it raises the revision.
  std::optional<BackupOrigin> origin{};
  bool raise_revision = false;
  replica::ClusterLevel level{};
};

absl::StatusOr<Restored> FillStore(kv::Backend& backend, const EtcdSnapshot& snapshot,
                                   const StoreBeginning& beginning,
                                   const StoppableProgress& progress);

}  // namespace pintle::server::backup
