// RoomWatch: whether the disks of this member have room to go on with.
//
// Looked at before anything fails: while some is left the log can still take the alarm and the
// store's memory what came before it, so that refusing writes is all that happens and reads go on.
// Low below `least_bytes`, in order again from half as much more on, so that it does not swing. A
// folder that cannot be looked at has room: what fails then says so itself.
//
// Threads: Look from one at a time, low from any. Owner: DiskSpace.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "server/storage/file_system.h"

namespace pintle::server::replica {

class RoomWatch {
 public:
  // `least_bytes`: 0: never low.
  RoomWatch(storage::FileSystem& files, uint64_t least_bytes)
      : files_(files), least_bytes_(least_bytes) {}

  // `folders`: where things are written now. After a failed write, the higher threshold applies.
  void Look(const std::vector<std::string>& folders, bool write_failed = false);
  bool low() const { return low_.load(std::memory_order_relaxed); }
  // Every disk is so far from low that it may be checked less often.
  bool ample() const { return ample_.load(std::memory_order_relaxed); }

 private:
  storage::FileSystem& files_;
  const uint64_t least_bytes_;
  std::atomic<bool> low_{false};
  std::atomic<bool> ample_{false};
};

}  // namespace pintle::server::replica
