#include "server/replica/time/median_clock.h"

#include <algorithm>

#include "base/check.h"

namespace pintle::server::replica {
namespace {

// A reading's upper end is too high by the request's delay, and never too low. A write is
// acknowledged only after the shortest such delay, so the lowest upper end dates it before that,
// however slow or uneven the links are.
absl::Duration OffsetWithin(const ClockOffset& median, const std::vector<absl::Duration>& highs) {
  constexpr absl::Duration kLeeway = absl::Milliseconds(3);  // with kStampInterval, below 10 ms
  const absl::Duration high = *std::ranges::lower_bound(highs, median.low);
  return std::max(median.low, high - kLeeway);
}

}  // namespace

MedianOffset MedianOf(const ClockOffset& own, const std::vector<ClockOffset>& measured,
                      size_t voters) {
  PINTLE_CHECK(measured.size() <= voters, "only voters are measured");
  if (measured.size() <= voters / 2) return {own.middle(), kUnknownClockError};
  std::vector<absl::Duration> lows;
  std::vector<absl::Duration> highs;
  for (const ClockOffset& each : measured) {
    lows.push_back(each.low);
    highs.push_back(each.high);
  }
  std::ranges::sort(lows);
  std::ranges::sort(highs);
  // The clocks that were not measured may all be behind, or all ahead.
  const size_t first = (voters - 1) / 2 - (voters - measured.size());
  const size_t last = voters / 2;
  const ClockOffset median{lows[first], highs[last]};
  const absl::Duration offset = median.Overlaps(own) ? own.middle() : OffsetWithin(median, highs);
  const auto agreeing = std::ranges::count_if(measured, [&](const ClockOffset& each) {
    return each.Overlaps({offset, offset}, kClockTolerance);
  });
  const bool is_known = lows[last] - highs[first] <= kClockTolerance;
  return {offset, is_known ? absl::ZeroDuration() : median.high - median.low,
          static_cast<size_t>(agreeing) > voters / 2};
}

ClockOffset Narrowed(const ClockOffset& earlier, absl::Duration age, const ClockOffset& later) {
  const absl::Duration drift = age / 10'000;  // quartz is within 100 ppm
  if (!later.Overlaps(earlier, drift)) return later;
  return {std::max(earlier.low - drift, later.low), std::min(earlier.high + drift, later.high)};
}

}  // namespace pintle::server::replica
