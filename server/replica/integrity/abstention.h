// Abstention: a member that has copied data from a peer does not vote in the next content check, in
// which a wrong value of that peer would count twice. A file keeps this across restarts
// (docs/formats/data-dir.md).
//
// Threads: any that may wait for the disk. Errors: with a full disk, the file waits for Retry; any
// other failed write stops the process.
#pragma once

#include <string>

#include "base/mutex.h"
#include "raft/types.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

class Abstention {
 public:
  // `last_index`: of the log. The checks up to there may be repetitions.
  Abstention(storage::FileSystem& files, const std::string& data_dir, raft::Index last_index);

  // Before a peer's data enters the store, which is at `position`.
  void Begin(raft::Index position);
  // The check at that entry has ended. Returns whether its hash counts.
  bool MayVoteIn(raft::Index check);
  // Writes the file if there was no space for it.
  void Retry();

 private:
  void Save() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  storage::FileSystem& files_;
  const std::string path_;
  base::Mutex mutex_;
  raft::Index through_ ABSL_GUARDED_BY(mutex_);    // no vote in the checks up to this entry,
  bool and_next_ ABSL_GUARDED_BY(mutex_) = false;  // nor in the first one after it
  bool unsaved_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace pintle::server::replica
