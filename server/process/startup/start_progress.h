// Progress of long work during a start. It extends systemd's start timeout, which thus ends only a
// start that hangs, or that waits for a quorum.
#pragma once

#include <cstdint>
#include <future>
#include <string>
#include <thread>

#include "absl/time/time.h"
#include "server/convert/backup/progress.h"
#include "server/process/startup/membership.h"

namespace pintle::server {

// For a conversion, on the initial thread. It also logs, and is where a signal ends the work, with
// CANCELLED. `activity`: "migrating etcd's data". `wait` outlives the result.
backup::StoppableProgress StartProgress(std::string activity, const Wait& wait);

// For work that reports nothing: loading a store, replaying the WAL, and catching up from a leader.
// While this exists, a thread takes steady reading or writing of the member's files for progress.
class FileProgress {
 public:
  FileProgress();
  ~FileProgress();

 private:
  static void Run(const std::future<void>& ended);

  std::promise<void> ended_;
  std::thread thread_;
};

// For a snapshot, whose bytes may take long to fill a file. One thread.
class SnapshotProgress {
 public:
  ~SnapshotProgress();
  void Observe(uint64_t received_bytes);

 private:
  uint64_t reported_bytes_ = 0;
  absl::Time reported_at_ = absl::InfinitePast();
};

}  // namespace pintle::server
