// LargeRevision: a cursor over the events that one subscription gets of one large revision.
//
// The events stay in the window or the store, where all subscriptions share them, and a cursor
// holds at most one part. It outlasts a compaction by a minute (kv/kept_revisions.h); after that it
// can end, or lose previous values. A copy continues from the same position, with the same parts.
// One thread at a time; may wait for the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "watch/hub_core.h"

namespace pintle::watch {

// For a caller that is short of memory. If Subscription::Next is asked for no more than this, with
// LargeRevisions::kAsReader, every revision above that size is large, even one of a single event.
inline constexpr size_t kStrictBatchBytes = size_t{64} << 10;

class LargeRevision {
 public:
  // `revision` has events that `options` wants. `compacted`: as for PreviousValues.
  LargeRevision(std::shared_ptr<HubCore> core, SubscribeOptions options, int64_t revision,
                int64_t compacted);

  int64_t revision() const { return unscanned_.main; }

  // At least one event, and about `max_bytes`; `partial` unless they are the last. Or `compacted`,
  // or an error, after which it is where it was.
  Batch Next(size_t max_bytes);
  // For Hub::Stats: a part has been delivered to one watch.
  void CountDelivered(const Batch& part) const;

 private:
  absl::Status Scan(size_t max_bytes);

  std::shared_ptr<HubCore> core_;
  SubscribeOptions options_;
  std::shared_ptr<void> kept_;
  int64_t compacted_;
  std::vector<EventRef> scanned_;  // and not yet returned
  kv::Revision unscanned_;
  bool has_unscanned_ = true;
  kv::Revision prefetched_;
};

}  // namespace pintle::watch
