// ArchiveFeed: the records that a compaction is about to remove, kept for the archiver
// (server/archive). They are in frozen stores until snapshots/archive_spool.h has copied them.
//
// Apply never waits for the archiver. At the bounds, the oldest are lost. Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "kv/backend.h"

namespace pintle::server::replica {

// A frozen store, with every record of the revisions in (compacted, revision].
struct HeldStore {
  std::shared_ptr<const kv::BackendReader> content;
  int64_t compacted = -1;
  int64_t revision = 0;

  bool Continues(int64_t archived) const { return compacted <= archived && archived < revision; }
};

class ArchiveFeed {
 public:
  static constexpr size_t kMaxHeld = 32;  // each keeps the store's write buffer in memory
  static constexpr uint64_t kMinHeldBytesLimit = uint64_t{256} << 20;

  // --- For the member
  // Whether a compaction to `revision` would remove records that are neither archived nor held.
  bool NeedsHold(int64_t revision) const;
  void Hold(HeldStore held);
  // Drops the oldest stores in memory, until the rest pin no more than the store's size on disk.
  void LimitHeld(uint64_t store_bytes);
  int64_t released() const;
  // Rises whenever the archiver gets further.
  uint64_t progress() const { return progress_; }

  // --- For the spool
  // The oldest store in memory that ends after `revision`.
  std::optional<HeldStore> InMemoryAfter(int64_t revision) const;
  // `part` replaces the stores and the part that end from `first_revision` to its own revision.
  void MoveToDisk(int64_t first_revision, HeldStore part);
  // The revision of the oldest part that is still needed; INT64_MAX: none is.
  int64_t OldestOnDisk() const;

  // --- For the archiver
  void NoteProgress() { ++progress_; }
  void Release(int64_t archived_revision);
  void DropHeldThrough(int64_t revision);
  std::optional<HeldStore> HeldAfter(int64_t archived_revision) const;
  size_t held_count() const;
  uint64_t held_bytes() const;

 private:
  std::atomic<uint64_t> progress_ = 0;
  mutable base::Mutex mutex_;
  int64_t released_ ABSL_GUARDED_BY(mutex_) = 0;
  std::deque<HeldStore> in_memory_ ABSL_GUARDED_BY(mutex_);
  std::deque<HeldStore> on_disk_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
