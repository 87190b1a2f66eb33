// The median of the voters' wall clocks, from what one member has measured of them. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/time/time.h"

namespace pintle::server::replica {

// A wall clock minus this member's monotonic clock. The reading was taken at some moment between
// the request and the response, so it is an interval.
struct ClockOffset {
  absl::Duration low;
  absl::Duration high;

  absl::Duration middle() const { return low + (high - low) / 2; }
  bool Overlaps(const ClockOffset& other, absl::Duration slack = {}) const {
    return low <= other.high + slack && other.low <= high + slack;
  }
};

// Clocks that differ by less count as agreeing.
inline constexpr absl::Duration kClockTolerance = absl::Milliseconds(100);
// The error of a time that no majority of clocks has been asked about.
inline constexpr absl::Duration kUnknownClockError = absl::Hours(24 * 365 * 100);

struct MedianOffset {
  absl::Duration offset;
  absl::Duration error{};     // as in Stamp
  bool has_majority = false;  // of the voters, which agree with `offset`
};

// `measured` has `own` and the offsets of some other voters. The result is `own` wherever that may
// be the median, since it is the most exact.
MedianOffset MedianOf(const ClockOffset& own, const std::vector<ClockOffset>& measured,
                      size_t voters);

// A clock that has not been stepped is within both readings. `age` lies between the two.
ClockOffset Narrowed(const ClockOffset& earlier, absl::Duration age, const ClockOffset& later);

}  // namespace pintle::server::replica
