// --force-new-cluster: the last resort after a quorum is lost for good. Part of the recovery.
#pragma once

#include "absl/status/statusor.h"
#include "server/replica/core/member_options.h"
#include "server/replica/recovery/recovery.h"

namespace pintle::server::replica {

// True only once, however long the flag stays in a unit file: by the next start there may be a
// healthy cluster again, which must not be taken apart. A start without the flag resets this.
absl::StatusOr<bool> ShouldForceNewCluster(const MemberOptions& options, storage::FileSystem& disk,
                                           const storage::DataDir& data_dir);

// Appends entries to the WAL and to `contents` that begin a timeline and remove all other members.
// Uncommitted entries are kept, because the lost members may have acknowledged them.
absl::Status ForceNewCluster(const MemberOptions& options, const MemberEnvironment& environment,
                             MemberFiles& files, const raft::ConfState& recorded,
                             storage::WalContents& contents);

// The timeline that `self` last began with such entries; 0: `entries` has none.
uint64_t TimelineOfLoggedRecovery(uint64_t self, const std::vector<raft::Entry>& entries);

}  // namespace pintle::server::replica
