// ArchiveSpool: copies the records that the ArchiveFeed holds in memory to the member's disk, where
// they outlast a restart and any number of compactions (docs/decisions/0028-archive.md). It writes
// nothing while the archive is ahead of the compactions.
//
// Threads: as noted; it copies on the snapshot thread, in slices.
// Bound: half of the disk space that would be free without it, and kMaxBytes. The oldest part goes
// first. Errors are logged, and leave the records in memory.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/replica/archive_feed.h"
#include "server/replica/clock.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/snapshots/spool_part.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

class ArchiveSpool {
 public:
  static constexpr uint64_t kMaxBytes = uint64_t{8} << 30;
  // Of the free space, this much does not count.
  static constexpr uint64_t kReservedBytes = uint64_t{64} << 20;
  // A slow copy must not let the store fill up.
  static constexpr absl::Duration kMaxCompactionDelay = absl::Seconds(5);

  struct Dependencies {
    const Clock& clock;
    storage::FileSystem& files;
    std::string directory;  // its parent exists
    ApplyMailbox& apply_mailbox;
    SnapshotMailbox& snapshot_mailbox;
    ArchiveFeed* feed;  // null: there is no archive
    // Any thread. False: the store is being replaced, and what was copied from it may be wrong.
    std::function<bool()> is_store_usable;
  };
  // Gives the feed the parts of earlier runs. Without a feed, it removes them.
  explicit ArchiveSpool(Dependencies dependencies);

  // Any thread, after the feed has got another store.
  void Schedule();
  // Once per kBackgroundTick.
  void Tick();
  // Apply thread, before each slice of a compaction from `finished` to `target`. False: a crash
  // would lose the records that it removes. The apply thread is then woken to ask again.
  bool AllowsCompaction(int64_t finished, int64_t target);

 private:
  struct Part {
    std::string directory;
    int64_t first_held = 0;  // the revision of the first store that was copied into it
    int64_t revision = 0;    // 0: nothing is committed yet
    uint64_t bytes = 0;
  };

  void Load();
  void Step();
  void Trim();
  uint64_t Bytes() const;
  uint64_t AllowedBytes() const;
  void RemoveOldest();
  absl::Status CopySlice();
  absl::Status PreparePart(const HeldStore& held);
  void ClosePart();
  void Publish(HeldStore stored);
  void SkipHeld();

  const Dependencies deps_;
  TaskSlot task_;
  std::atomic<bool> has_parts_ = false;
  std::atomic<bool> compaction_waits_ = false;
  // The held stores up to this revision are on disk, or will never be.
  std::atomic<int64_t> settled_ = 0;
  std::atomic<uint64_t> ticks_ = 0;

  // Of the snapshot thread.
  std::deque<Part> parts_;
  std::unique_ptr<SpoolPartWriter> writer_;  // of the last part; null: that is closed
  std::optional<HeldStore> copying_;
  int64_t copied_ = 0;  // as `settled_`, but before the commit
  uint64_t next_number_ = 1;
  int commits_ = 0;  // of `writer_`
  bool has_failed_ = false;

  // Of the apply thread.
  std::optional<int64_t> allowed_after_;  // the compaction that follows this one is under way
  absl::Time delayed_since_ = absl::InfiniteFuture();
};

}  // namespace pintle::server::replica
