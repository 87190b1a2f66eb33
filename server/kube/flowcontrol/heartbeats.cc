#include "server/kube/flowcontrol/heartbeats.h"

#include <functional>
#include <utility>

#include "server/kube/flowcontrol/clock_window.h"

namespace pintle::server::kube {

absl::Duration Heartbeats::DelayOf(std::string_view user, absl::Time now) {
  const size_t writer = std::hash<std::string_view>()(user);
  const int64_t second = absl::ToUnixSeconds(now);
  const base::MutexLock lock(mutex_);
  // Another thread may have read the clock a moment later.
  if (second != second_ && second != second_ - 1) {
    previous_writers_ = std::exchange(writers_, {});
    if (std::exchange(second_, second) != second - 1) previous_writers_.clear();
  }
  const bool is_repeated = !writers_.insert(writer).second || previous_writers_.contains(writer);
  if (is_repeated || previous_writers_.size() < kMinWritersPerSecond) return absl::ZeroDuration();
  return UntilEndOfWindow(now, kWindow);
}

}  // namespace pintle::server::kube
