// TimelineStatusFile: keeps a member's epochs, its timeline's age and the timelines that it is
// apart from across restarts (docs/formats/data-dir.md). A member also works without the file.
//
// Thread: the main loop, and the store thread for the writes. On the snapshot thread, a hanging
// sync would keep the member from being backed up.
#pragma once

#include <atomic>
#include <string>

#include "absl/time/time.h"
#include "server/replica/clock.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

class TimelineStatusFile {
 public:
  TimelineStatusFile(storage::FileSystem& files, const std::string& data_dir, const Clock& clock,
                     StoreMailbox& mailbox);

  // Empty if the file is missing or corrupt. The age includes the time since the file was written,
  // unless the machine has rebooted. The data's age then takes that time from the wall clock.
  TimelineStatus Load();
  // After Load, and from any thread: adds what is known about the data's beginning. `token` is that
  // of the settings, which counts only if the file has none.
  void AddBeginning(uint64_t token, TimelineStatus& status) const;
  // Every tick. Writes in the background if something has changed, and so never when idle.
  void Update(const TimelineStatus& status);

 private:
  bool IsDue(const TimelineStatus& status) const;

  storage::FileSystem& files_;
  const std::string path_;
  const bool restored_latest_;
  const Clock& clock_;
  StoreMailbox& mailbox_;

  uint64_t first_token_ = 0;
  TimelineStatus saved_;
  absl::Time saved_at_ = absl::InfinitePast();
  raft::EntryId committed_;  // at the last tick
  absl::Time committed_at_ = absl::InfinitePast();
  std::atomic<bool> is_writing_ = false;
  std::atomic<bool> has_failed_ = false;
};

}  // namespace pintle::server::replica
