// RecentDelay: how long numbered operations take at present, such as the log's syncs. It times one
// at a time. They end in the order of their numbers, or are overtaken.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "server/replica/clock.h"

namespace pintle::server::replica {

class RecentDelay {
 public:
  explicit RecentDelay(const Clock& clock) : clock_(clock) {}

  void Begin(uint64_t number) {
    if (timed_.has_value()) return;
    timed_ = number;
    begun_ = clock_.Now();
  }
  void End(uint64_t number) {
    if (!timed_.has_value() || number < *timed_) return;
    timed_.reset();
    last_ = clock_.Now() - begun_;
  }
  // Both the last one and the one under way.
  bool IsBelow(absl::Duration limit) const {
    return last_ < limit && (!timed_.has_value() || clock_.Now() - begun_ < limit);
  }

 private:
  const Clock& clock_;
  std::optional<uint64_t> timed_;
  absl::Time begun_;
  absl::Duration last_;
};

}  // namespace pintle::server::replica
