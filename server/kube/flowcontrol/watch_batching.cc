#include "server/kube/flowcontrol/watch_batching.h"

#include <bit>

#include "server/kube/flowcontrol/clock_window.h"

namespace pintle::server::kube {

void WatchBatching::RecordEvents(size_t count, size_t connection, absl::Time now) {
  AdvanceTo(now);
  events_.fetch_add(count, std::memory_order_relaxed);
  const uint64_t bit = uint64_t{1} << (connection % 64);
  if ((connections_ & bit) == 0) connections_ |= bit;
}

absl::Duration WatchBatching::DelayAt(absl::Time now) {
  AdvanceTo(now);
  if (busy_seconds_ < kMinBusySeconds) return absl::ZeroDuration();
  return UntilEndOfWindow(now, kWindow);
}

void WatchBatching::AdvanceTo(absl::Time now) {
  const int64_t second = absl::ToUnixSeconds(now);
  int64_t previous = second_;
  if (second <= previous || !second_.compare_exchange_strong(previous, second)) return;
  const size_t events = events_.exchange(0);
  const int connection_bits = std::popcount(connections_.exchange(0));
  const bool was_busy = events >= kMinEventsPerSecond && connection_bits >= kMinConnectionBits;
  busy_seconds_ = was_busy && second == previous + 1 ? busy_seconds_ + 1 : 0;
}

}  // namespace pintle::server::kube
