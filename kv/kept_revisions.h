// KeptRevisions: lets a watch finish the revision that it is sending when a compaction passes it.
//
// Keeping a revision pins nothing until then. That compaction freezes the backend, and copies the
// events' previous revisions out of the key index, 16 bytes each: an old view would pin every index
// node that is replaced meanwhile. A store that gets another content keeps nothing.
// Any thread. `view` is the store's newest.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "kv/read_view.h"

namespace pintle::kv {

struct SharedState;  // mvcc/store_view.h

class KeptRevisions {
 public:
  // After the compaction, whose disk space is not freed for so long.
  static constexpr int64_t kMaxSeconds = 60;

  // Keeps the events and their previous values while the result is held. Null: it is too late.
  static std::shared_ptr<void> Keep(const ReadView& view, int64_t revision);

  // As ReadView's, which they fall back to if the revision is not kept. `scan.max_bytes` is 0.
  static absl::StatusOr<ReadView::History> ScanEvents(const ReadView& view,
                                                      const ChangeFilter& filter,
                                                      const EventScan& scan);
  static EncodedKeyValue PreviousRecord(const ReadView& view, const Event& event);

  // Frees what is no longer held, or overdue. Called regularly, with a monotonic time.
  static void Expire(const ReadView& view, int64_t now_seconds);

  // Apply thread, before a compaction to `target` removes anything.
  static void Freeze(SharedState& shared, int64_t target);
};

}  // namespace pintle::kv
