// CatchUp: reads the events that one subscription missed, a bounded piece per call.
//
// Its cost follows the events that it returns, not the length of the history: it asks the key index
// which revisions changed its keys, and reads those alone. It scans only where that is cheaper, so
// where much of the history is wanted, and where the index does not reach. Either way an event
// comes from the window if it is there, and else from the store.
// Owner: the subscription, while it is behind. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/read_view.h"
#include "watch/hub_core.h"

namespace pintle::watch {

inline kv::ChangeFilter FilterOf(const SubscribeOptions& options) {
  return {options.range, options.want_puts, options.want_deletes,
          options.reads_previous || options.prev_kv || options.prev_kv_of_deletes};
}

// From the window if it reaches back so far, and else from the store. `kept`: the scan is of one
// revision, which may be kept (kv/kept_revisions.h).
absl::StatusOr<Missed> ScanHistory(HubCore& core, const kv::ChangeFilter& filter,
                                   const kv::EventScan& scan, bool kept = false);

class CatchUp {
 public:
  CatchUp(HubCore& core, kv::ChangeFilter filter, size_t max_revision_bytes)
      : core_(core), filter_(std::move(filter)), max_revision_bytes_(max_revision_bytes) {}

  // `from`: the first revision missed; never lower than in the call before.
  // Errors: kv::ErrCompacted, or what reading the disk returned for the first wanted revision.
  absl::StatusOr<Missed> Read(int64_t from, size_t max_bytes);

 private:
  bool CanUseIndex(const kv::ReadView& view, int64_t from) const;
  void List(const kv::ReadView& view, int64_t from);
  absl::StatusOr<Missed> ReadListed(const kv::ReadView& view, int64_t from, size_t max_bytes) const;
  absl::StatusOr<std::vector<EventRef>> EventsAt(const kv::ReadView& view,
                                                 std::span<const kv::Revision> revisions) const;
  absl::StatusOr<Missed> Scan(int64_t from, size_t max_bytes);

  HubCore& core_;
  const kv::ChangeFilter filter_;
  const size_t max_revision_bytes_;
  // Kept between calls, because making it visits every changed key of the range.
  kv::ReadView::ChangeList listed_;
  bool dense_ = false;  // a scan is expected to be cheaper than a read per event
};

}  // namespace pintle::watch
