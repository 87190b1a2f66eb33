#include "server/replica/time/median_clock.h"

#include <gtest/gtest.h>

namespace pintle::server::replica {
namespace {

ClockOffset OffsetOf(int64_t low_ms, int64_t high_ms) {
  return {absl::Milliseconds(low_ms), absl::Milliseconds(high_ms)};
}

TEST(MedianClock, OneWrongClockOfThreeChangesNothing) {
  for (const int64_t wrong : {-3'600'000, -50, 50, 3'600'000}) {
    const ClockOffset right = OffsetOf(0, 0);
    const MedianOffset of_follower =
        MedianOf(right, {right, OffsetOf(-9, 1), OffsetOf(wrong - 1, wrong + 1)}, 3);
    const ClockOffset own = OffsetOf(wrong, wrong);
    const MedianOffset of_leader = MedianOf(own, {own, OffsetOf(-1, 1), OffsetOf(-1, 1)}, 3);
    for (const MedianOffset& median : {of_follower, of_leader}) {
      EXPECT_LE(absl::AbsDuration(median.offset), absl::Milliseconds(1));
      EXPECT_EQ(median.error, absl::ZeroDuration());
      EXPECT_TRUE(median.has_majority);
    }
  }
}

TEST(MedianClock, SlowLinksDateNoWriteBeforeItsRequestOrAfterItsResponse) {
  // The right offset is 0. A reading is [-response's delay, request's delay].
  const ClockOffset near = OffsetOf(-1, 1);
  for (const ClockOffset& far : {OffsetOf(-100, 100), OffsetOf(-900, 2), OffsetOf(-2, 900)}) {
    for (const ClockOffset& own : {OffsetOf(-5000, -5000), OffsetOf(5000, 5000)}) {
      for (const ClockOffset& nearest : {near, far}) {
        const absl::Duration offset = MedianOf(own, {own, nearest, far}, 3).offset;
        EXPECT_GE(offset, absl::Milliseconds(-3));
        EXPECT_LE(offset, nearest.high);
      }
    }
  }
}

TEST(MedianClock, TwoClocksThatDisagreeGiveAnErrorThatCoversBoth) {
  const ClockOffset own = OffsetOf(5000, 5000);
  for (const size_t voters : {2, 3}) {
    const MedianOffset median = MedianOf(own, {own, OffsetOf(-1, 1)}, voters);
    EXPECT_LE(median.offset - median.error, absl::ZeroDuration());
    EXPECT_GE(median.offset + median.error, own.high);
    EXPECT_FALSE(median.has_majority);
  }
  EXPECT_EQ(MedianOf(own, {own, OffsetOf(4950, 4960)}, 3).error, absl::ZeroDuration());
}

TEST(MedianClock, AMinorityProvesNothing) {
  const ClockOffset own = OffsetOf(0, 0);
  EXPECT_EQ(MedianOf(own, {own}, 3).error, kUnknownClockError);
  EXPECT_EQ(MedianOf(own, {own}, 1).error, absl::ZeroDuration());
}

TEST(MedianClock, ASlowResponseKeepsTheEarlierReadingUnlessTheClockWasStepped) {
  const absl::Duration age = absl::Seconds(10);
  EXPECT_EQ(Narrowed(OffsetOf(-1, 1), age, OffsetOf(-500, 20)).low, absl::Milliseconds(-2));
  EXPECT_EQ(Narrowed(OffsetOf(-1, 1), age, OffsetOf(100, 120)).low, absl::Milliseconds(100));
}

}  // namespace
}  // namespace pintle::server::replica
