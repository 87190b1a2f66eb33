// What a hub and its subscriptions share; outlives whoever goes first.
//
// Locks (kv::Guarded, never held across a disk read), in this order: the audience, an inbox, the
// window. They exist because events come on the apply thread and are pulled on I/O threads.
//
// Publish and Reset hold the audience's lock from beginning to end. So does every decision about
// where a subscription stands (it begins, goes live, reports progress), which therefore never sees
// a revision that has reached some subscriptions and not others. Pulling live events needs only
// the other two locks.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "kv/guarded.h"
#include "watch/event_window.h"
#include "watch/hub.h"
#include "watch/range_index.h"

namespace pintle::watch {

class HubSubscription;

struct Audience {
  RangeIndex<HubSubscription> index;
  // Everything up to here has been offered to every subscription that wants it.
  int64_t offered_revision = -1;
  // The last batch, while there is no subscription. The first one puts it into the window, since
  // the store may not have published it yet.
  std::vector<kv::Event> unwatched;
};

struct HubCore {
  HubCore(HubOptions options, Hub::ViewSource view_source)
      : views(std::move(view_source)),
        window_bytes(options.window_bytes),
        large_revision_bytes(options.large_revision_bytes) {}

  const Hub::ViewSource views;
  const size_t window_bytes;
  const size_t large_revision_bytes;
  kv::Guarded<EventWindow> window;
  kv::Guarded<Audience> audience;

  // Figures for metrics; exact when nothing moves.
  std::atomic<int64_t> watches{0};  // that the subscriptions stand for
  std::atomic<int64_t> behind{0};
  std::atomic<int64_t> events_delivered{0};
};

}  // namespace pintle::watch
