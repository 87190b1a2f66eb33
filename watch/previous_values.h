// PreviousValues: finds the pairs that events have replaced, in the window or in the store.
//
// Lives for one batch, on the subscriber's thread. May wait for the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "watch/hub_core.h"

namespace pintle::watch {

class PreviousValues {
 public:
  // Events up to revision `compacted` get none. Starts the disk reads for the events after
  // `prefetched`, and advances it.
  PreviousValues(HubCore& core, const SubscribeOptions& options, std::span<const EventRef> events,
                 int64_t compacted, kv::Revision& prefetched)
      : core_(core), options_(options), events_(events), compacted_(compacted) {
    if (options.prev_kv || options.prev_kv_of_deletes) FindInWindow(prefetched);
  }

  // Sets `previous` if that event is to have one; once per event. False: it is unreadable.
  bool Take(size_t index, kv::EncodedKeyValue& previous) {
    return found_.empty() || Read(index, previous);
  }
  static absl::Status Unreadable();

 private:
  bool IsWanted(const kv::Event& event) const;
  void FindInWindow(kv::Revision& prefetched);
  bool Read(size_t index, kv::EncodedKeyValue& previous);

  HubCore& core_;
  const SubscribeOptions& options_;
  const std::span<const EventRef> events_;
  const int64_t compacted_;
  std::vector<kv::EncodedKeyValue> found_;  // by event; empty: none is wanted
};

}  // namespace pintle::watch
