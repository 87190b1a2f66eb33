// The journal: the times and authors of recent revisions, and the changes of leases, users and
// roles between them (docs/formats/journal.md). It is part of the replicated state, so it is the
// same on every member, and survives restarts and snapshots. The archive copies it.
//
// It keeps what follows the last compaction but one, up to kMaxBytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/store.h"
#include "server/replica/time_marks.h"

namespace pintle::server::replica {

struct JournalSlice {
  // They cover every revision that was asked for. Those that the journal lacks have a late mark.
  std::vector<TimeMark> marks{};
  std::vector<Authorship> authors{};
  // All with `after` <= at.revision <= `last`, in order. The caller picks by index at both ends.
  std::vector<StateChange> changes{};
  bool has_all_changes = true;
};

// The revisions (after, last] of a frozen store, which had them all by `now`. Any thread.
// DATA_LOSS: the journal is malformed.
absl::StatusOr<JournalSlice> ReadJournal(const kv::BackendReader& store, int64_t after,
                                         int64_t last, absl::Time now);

// What it stores follows from the calls alone, wherever the batches end and the member restarts.
// Thread: apply.
class JournalWriter {
 public:
  static constexpr size_t kChunkBytes = 2048;
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  explicit JournalWriter(kv::Store& store, size_t max_bytes = kMaxBytes);
  // The store has another content.
  void Reload();

  // `at.revision` is the store's. The first stamp begins the journal, which ignores the others
  // until then.
  void AddStamp(const TimeMark& at);
  // Of the revision after `revision`; empty: unknown.
  void AddAuthor(int64_t revision, std::string_view user) {
    if (user != cursor_.author) AddOtherAuthor(revision, user);
  }
  // As in StateChange.
  void AddChange(int64_t revision, uint64_t index, std::string_view key, std::string_view value);
  // For one whose value members may disagree on.
  void AddLostChange(int64_t revision);
  // Drops the chunks that have only revisions up to this one.
  void DropThrough(int64_t revision);
  // After the last entry of a batch, and before the store's Write.
  void Flush();

  // What holds at a place in a chunk. Its items are differences from this.
  struct Cursor {
    TimeMark at{};
    std::string author{};
    uint64_t index = 0;
  };

 private:
  void AddOtherAuthor(int64_t revision, std::string_view user);
  // False: the journal has not begun.
  bool MakeRoom(int64_t revision);
  void DropOldest();
  void StoreExtent();

  kv::Store& store_;
  const size_t max_bytes_;
  // The chunks [first_, last_] exist. The last one grows, and is in `tail_`.
  uint64_t first_ = 0;
  uint64_t last_ = 0;
  uint64_t sealed_bytes_ = 0;
  std::string tail_;
  Cursor cursor_;
  bool is_dirty_ = false;
};

}  // namespace pintle::server::replica
