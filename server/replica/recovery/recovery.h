// Recovery: from a data directory to the state that a member starts with.
//
// Runs before any of the member's threads. Errors are one line for the operator: the directory is
// in use or another member's, the Raft membership cannot be decoded, or a sole member's data is
// corrupt. With other members to ask, a corrupt WAL or store is not an error.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "raft/memory_log.h"
#include "raft/raw_node.h"
#include "server/replica/core/member_options.h"
#include "server/replica/store/active_store.h"
#include "server/storage/data_dir.h"
#include "server/storage/log/wal.h"
#include "server/storage/peer_notes.h"

namespace pintle::server::replica {

// The open files of a member.
struct MemberFiles {
  // The file system, backed by the disk reserve; null without one.
  std::unique_ptr<storage::FileSystem> dir_files;
  std::unique_ptr<storage::FileSystem> wal_files;
  std::unique_ptr<storage::DataDir> data_dir;
  std::unique_ptr<storage::PeerNotes> peer_notes;
  std::unique_ptr<storage::Wal> wal;
  std::unique_ptr<ActiveStore> store;
};

struct Recovered {
  MemberFiles files;
  raft::RestoredState raft_state;
  std::unique_ptr<raft::MemoryLog> log;
  raft::Index last_index;        // of the log, or of the store if that is ahead
  raft::Index last_auth_change;  // of etcd's users or roles, if it is past the commit index
  uint64_t recovered_as = 0;     // the timeline of its own last recovery, if the log has it
  bool log_is_whole = false;     // it begins with the first entry
  bool store_replaced = false;   // by an empty one, because it was corrupt
  bool sole_voter = false;
  bool founds_cluster = false;  // it has no data yet, and the options list the first members
};

// `options` outlives the result.
absl::StatusOr<Recovered> Recover(const MemberOptions& options,
                                  const MemberEnvironment& environment);

}  // namespace pintle::server::replica
