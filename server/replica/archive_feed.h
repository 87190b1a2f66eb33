// ArchiveFeed: what a member keeps for the archiver (server/archive), beyond the store itself: when
// and by whom each revision was written, and the records that a compaction is about to remove.
//
// Apply never waits for the archiver. Each part has a bound, at which its oldest entries are lost.
// Threads: any.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "kv/backend.h"

namespace pintle::server::replica {

// The revisions after the previous mark, up to this one, were written at `time`.
struct TimeMark {
  int64_t revision = 0;
  absl::Time time;
  bool is_late = false;  // they were written earlier, at an unknown time
};

struct Authorship {
  int64_t first_revision = 0;
  int64_t last_revision = 0;
  std::string user;
};

// A frozen store, with every record of the revisions in (compacted, revision].
struct HeldStore {
  std::shared_ptr<const kv::BackendReader> content;
  int64_t compacted = -1;
  int64_t revision = 0;

  bool Continues(int64_t archived) const { return compacted <= archived && archived < revision; }
};

class ArchiveFeed {
 public:
  static constexpr absl::Duration kTimeResolution = absl::Milliseconds(10);
  static constexpr size_t kMaxMarks = 500'000;
  static constexpr size_t kMaxAuthorships = 100'000;
  static constexpr size_t kMaxHeld = 32;  // each keeps the store's write buffer in memory
  static constexpr uint64_t kMinHeldBytesLimit = uint64_t{256} << 20;

  // --- For the member
  // The revisions in (previous, mark.revision] have been applied.
  void NoteTime(int64_t previous, TimeMark mark);
  void NoteAuthor(int64_t revision, std::string_view user);
  // Whether a compaction to `revision` would remove records that are neither archived nor held.
  bool NeedsHold(int64_t revision) const;
  void Hold(HeldStore held);
  // Drops the oldest held stores, until the rest pin no more than the store's size on disk.
  void LimitHeld(uint64_t store_bytes);

  // --- For the archiver
  void Release(int64_t archived_revision);
  void DropHeldThrough(int64_t revision);
  std::optional<HeldStore> HeldAfter(int64_t archived_revision) const;
  size_t held_count() const;
  uint64_t held_bytes() const;
  // They cover all of [first, last], which has been applied by `now`.
  std::vector<TimeMark> Marks(int64_t first, int64_t last, absl::Time now) const;
  std::vector<Authorship> Authors(int64_t first, int64_t last) const;

 private:
  uint64_t HeldBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable base::Mutex mutex_;
  int64_t released_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t unmarked_ ABSL_GUARDED_BY(mutex_) = 0;  // up to here, times are forgotten
  std::deque<TimeMark> marks_ ABSL_GUARDED_BY(mutex_);
  std::deque<Authorship> authors_ ABSL_GUARDED_BY(mutex_);
  std::deque<HeldStore> held_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica
