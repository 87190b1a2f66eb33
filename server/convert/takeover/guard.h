// Guard: decides when a data directory gets the file that keeps etcd from starting on it
// (backup/guard_file.h).
//
// A directory that Pintle created gets it at once. A migrated one gets it before the first write
// enters the member's log: until then etcd can simply be started again, and a write is acknowledged
// only once a quorum is guarded. The log is also checked at every start, because release e2d60fe
// writes without a guard.
//
// One thread at a time: the one that opens the log, then the log thread. Errors: the disk's.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "raft/entry.h"
#include "server/convert/takeover/layout.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// False for the entries that an idle cluster, or one that is only read, appends.
bool IsWrite(const raft::Entry& entry);

class Guard {
 public:
  // `migrated_at`: the result of CheckOrigin; nullopt for a directory that Pintle created.
  Guard(Place place, std::optional<raft::Index> migrated_at)
      : place_(std::move(place)), migrated_at_(migrated_at) {}

  // For WalOptions::before_append.
  absl::Status BeforeAppend(storage::FileSystem& files, raft::Index base,
                            std::span<const raft::Entry> entries);

 private:
  Place place_;
  std::optional<raft::Index> migrated_at_;
  bool written_ = false;
};

// Removes the guard that a migration has left after its data was moved away.
absl::Status RemoveMigratedGuard(storage::FileSystem& files, const std::string& data_dir);

}  // namespace pintle::server::takeover
