#include "server/archive/reader/wrong_clocks.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace pintle::server::archive {
namespace {

TEST(WrongClock, SeveralInARowLeaveTheTruthAmongTheCandidates) {
  constexpr std::array kErrorMinutes = {0, 0, 0, -20, 20, -100, 120, -4320, 4320};
  const auto true_time = [](size_t reading) {
    return absl::UnixEpoch() + absl::Seconds(5 * reading);
  };
  for (int seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::vector<absl::Time> readings;
    std::string errors;
    for (int period = 0; period < 7; ++period) {
      const int error = period == 0 ? 0 : kErrorMinutes[random() % kErrorMinutes.size()];
      absl::StrAppend(&errors, " ", error);
      for (int i = 0; i < 3; ++i)
        readings.push_back(true_time(readings.size()) + absl::Minutes(error));
    }
    readings.push_back(true_time(readings.size()));
    const absl::Time now = seed % 2 == 0 ? readings.back() : absl::InfiniteFuture();
    for (size_t count = 1; count < readings.size(); ++count) {
      const TimePlaces places = PlaceTime(readings, true_time(count) - absl::Seconds(2), now);
      ASSERT_TRUE(*places.counts.begin() <= count && count <= *places.counts.rbegin())
          << "seed " << seed << ", count " << count << ", errors" << errors;
    }
  }
}

TEST(WrongClock, ThatIsCorrectedALittleShortKeepsTheTruthAmongTheCandidates) {
  for (const int short_by : {0, 3, 60}) {
    // A clock that is 20 minutes behind dates three stretches, of which the first is idle.
    std::vector<absl::Time> readings;
    for (const int seconds : {-1198, 1, -1197, -1194, 10, 11, -1188, -1187})
      readings.push_back(absl::FromUnixSeconds(seconds));
    for (int seconds = 12; seconds < 100; ++seconds)
      readings.push_back(absl::FromUnixSeconds(seconds - short_by));
    const TimePlaces places = PlaceTime(readings, absl::FromUnixSeconds(4), readings.back());
    EXPECT_LE(*places.counts.begin(), 3) << short_by;
  }
}

TEST(WrongClock, ThatWasAheadAndThenBehindKeepsTheTruthAmongTheCandidates) {
  std::vector<absl::Time> readings;
  for (int i = 0; i < 60; ++i) {
    const int error = i >= 30 && i < 33 ? 100 : i == 33 ? -1200 : 0;
    readings.push_back(absl::FromUnixSeconds(20 * i + error));
  }
  for (size_t count = 30; count < 36; ++count) {
    const TimePlaces places =
        PlaceTime(readings, absl::FromUnixSeconds(20 * count - 5), readings.back());
    EXPECT_TRUE(*places.counts.begin() <= count && count <= *places.counts.rbegin()) << count;
  }
}

// The clock falls behind for good after the readings, so they may all have been ahead.
std::set<size_t> CountsBeforeAStepBack(const std::vector<int>& milliseconds, int time) {
  std::vector<absl::Time> readings;
  readings.reserve(milliseconds.size() + 1);
  for (const int each : milliseconds) readings.push_back(absl::FromUnixMillis(each));
  readings.push_back(readings.back() - absl::Hours(2));
  return PlaceTime(readings, absl::FromUnixMillis(time), absl::InfiniteFuture()).counts;
}

TEST(WrongClock, DoesNotMakeSmallDifferencesBetweenMembersAmbiguous) {
  EXPECT_EQ(CountsBeforeAStepBack({0, 4900, 5100, 4950, 5200, 9000}, 5000), std::set<size_t>{4});
  EXPECT_EQ(CountsBeforeAStepBack({0, 5300, 4900, 5100, 4400, 9000}, 5000), std::set<size_t>{5});
}

TEST(WrongClock, ThatShowsATimeTwiceKeepsItAmbiguous) {
  EXPECT_GT(CountsBeforeAStepBack({0, 5900, 4100, 5200, 9000}, 5000).size(), 1);
}

}  // namespace
}  // namespace pintle::server::archive
