// PlaceTime against a model that knows the true times.
#include "server/archive/reader/time_search.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <random>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/base/rounds.h"

namespace pintle::server::archive {
namespace {

// A cluster that writes and idles, and the readings that its archive would have.
class ClockModel {
 public:
  explicit ClockModel(uint64_t seed) : random_(seed) { BeginEpoch(); }

  int64_t Below(int64_t limit) { return static_cast<int64_t>(random_() % limit); }
  absl::Duration AnyError() {
    constexpr std::array kSeconds = {-259'200, -3600, -90, -10, 10, 90, 3600, 259'200};
    return absl::Seconds(kSeconds[Below(kSeconds.size())]);
  }

  void BeginEpoch() {
    ++epoch_;
    began_ = now;
  }
  void Run(int steps) {
    for (int i = 0; i < steps; ++i) {
      now += absl::Milliseconds(1 + Below(400));
      Note();
      if (i == 0 || Below(3) == 0) continue;
      written_.push_back(now);
      Note();
    }
  }

  int64_t TrueRevision(absl::Time time) const {
    return std::ranges::upper_bound(written_, time) - written_.begin();
  }
  absl::Time AnyTime() {
    return readings.front().time + absl::Microseconds(500) +
           absl::Milliseconds(Below(absl::ToInt64Milliseconds(now - readings.front().time)));
  }
  // The truth lies within the bounds, and is the only candidate if there is one.
  Placement Check(absl::Time time) const {
    const Placement placement = PlaceTime(readings, time, now);
    const int64_t truth = TrueRevision(time);
    EXPECT_LE(placement.low.value_or(0), truth) << time;
    EXPECT_GE(placement.high.value_or(INT64_MAX), truth) << time;
    EXPECT_TRUE(placement.is_exact() || placement.is_doubtful) << time;
    return placement;
  }

  absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  absl::Duration clock_error;
  absl::Duration doubt;
  bool is_format1 = false;
  std::vector<Reading> readings;

 private:
  void Note() {
    readings.push_back({.revision = std::ssize(written_), .time = now + clock_error});
    if (is_format1) return;
    readings.back().epoch_number = epoch_;
    readings.back().elapsed = now - began_;
    readings.back().error = doubt;
  }

  std::mt19937_64 random_;
  uint64_t epoch_ = 0;
  absl::Time began_;
  std::vector<absl::Time> written_ = {absl::InfinitePast()};
};

TEST(PlaceTime, IsExactWithRightClocksAndWithDoubtsThatTheirEpochResolves) {
  for (int seed = 0; seed < base::Rounds(100) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ClockModel model(seed);
    model.is_format1 = seed % 4 == 0;
    model.Run(3);
    for (int epoch = 0; epoch < 4; ++epoch) {
      model.BeginEpoch();
      const int64_t certain = model.Below(3);
      for (int period = 0; period < 3; ++period) {
        const bool doubts = period != certain && !model.is_format1 && model.Below(2) == 0;
        model.clock_error = doubts ? model.AnyError() : absl::ZeroDuration();
        model.doubt = absl::AbsDuration(model.clock_error);
        model.Run(8);
      }
    }
    for (int i = 0; i < 40; ++i) EXPECT_TRUE(model.Check(model.AnyTime()).is_exact());
  }
}

TEST(PlaceTime, KeepsTheTruthWithinItsBoundsWhateverALoneClockDoesForAWhile) {
  for (int seed = 0; seed < base::Rounds(400) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ClockModel model(seed);
    model.is_format1 = seed % 4 == 0;
    const bool restarts = seed % 2 == 1;
    model.Run(10);
    const absl::Time wrong_from = model.now;
    if (restarts && model.Below(2) == 0) model.BeginEpoch();
    model.clock_error = model.AnyError();
    model.Run(8);
    if (restarts) model.BeginEpoch();
    model.clock_error = {};
    const absl::Time wrong_until = model.now + absl::Milliseconds(400);
    model.Run(10);
    for (int i = 0; i < 40; ++i) {
      const absl::Time time = model.AnyTime();
      const Placement placement = model.Check(time);
      // Elapsed time shows which readings a step has made wrong, if it is undone in its epoch.
      if (!restarts && !model.is_format1 && (time < wrong_from || time > wrong_until)) {
        EXPECT_TRUE(placement.is_exact()) << time;
      }
      if (time < wrong_from || time > wrong_until || (!restarts && !model.is_format1)) {
        EXPECT_TRUE(placement.candidates.contains(model.TrueRevision(time))) << time;
      }
    }
  }
}

TEST(PlaceTime, DistrustsAWholeRunThatIsLongerThanItsClocksError) {
  for (const int seconds : {-5, 5}) {
    ClockModel model(3);
    for (const int error : {0, seconds, 0}) {
      model.BeginEpoch();
      model.clock_error = absl::Seconds(error);
      model.Run(100);
    }
    for (int i = 0; i < 200; ++i) model.Check(model.AnyTime());
  }
}

// The clock may have been right before the step, or after it.
TEST(PlaceTime, KeepsTheTruthWithinItsBoundsAroundAStepThatLasts) {
  for (const int seconds : {-3600, -5, 5, 100}) {
    for (const bool was_right : {true, false}) {
      SCOPED_TRACE(absl::StrCat(seconds, " ", was_right));
      ClockModel model(4);
      const absl::Time start = model.now + absl::Microseconds(400'500);
      model.clock_error = absl::Seconds(was_right ? 0 : -seconds);
      model.Run(50);
      model.clock_error += absl::Seconds(seconds);
      model.Run(100);
      for (absl::Time time = start; time < model.now; time += absl::Milliseconds(300))
        model.Check(time);
    }
  }
}

TEST(PlaceTime, TrustsAClockAWhileAfterItsStepUnlessARestartTakesTheStepBack) {
  for (const int seconds : {-5, 5}) {
    for (const bool was_right : {true, false}) {
      ClockModel model(5);
      model.clock_error = absl::Seconds(was_right ? 0 : -seconds);
      model.Run(50);
      model.clock_error += absl::Seconds(seconds);
      model.Run(1500);
      const absl::Time time = model.now + absl::Microseconds(500);
      model.Run(200);
      model.BeginEpoch();
      model.clock_error = {};
      model.Run(10);
      EXPECT_TRUE(model.Check(time).is_exact() || was_right) << seconds;
    }
  }
}

TEST(PlaceTime, RefusesTheTimesOfAClockThatNoMajorityConfirms) {
  ClockModel model(1);
  model.Run(10);
  model.BeginEpoch();
  const absl::Time doubted = model.now + absl::Seconds(1);
  model.clock_error = model.doubt = absl::Seconds(30);
  model.Run(20);
  EXPECT_FALSE(model.Check(doubted).is_exact());
  EXPECT_TRUE(model.Check(model.readings[3].time).is_exact());
}

TEST(PlaceTime, DatesWhatAClockDidBeforeItWasCorrected) {
  for (const int hours : {-72, 72}) {
    ClockModel model(2);
    model.clock_error = absl::Hours(hours);
    model.Run(20);
    const absl::Time time = model.now - absl::Seconds(2);
    model.clock_error = {};
    model.Run(5);
    const Placement placement = model.Check(time);
    EXPECT_TRUE(placement.candidates.contains(model.TrueRevision(time)));
    EXPECT_EQ(placement.is_exact(), hours > 0);  // the future cannot be the right one
  }
}

TEST(PlaceTime, TakesNeitherDriftNorASlowCommitForAWrongClock) {
  const absl::Time start = absl::FromUnixSeconds(1'800'000'000);
  std::vector<Reading> readings;
  for (int minute = 0; minute < 1000; ++minute) {
    const absl::Duration elapsed = absl::Minutes(minute);
    readings.push_back({minute + 1, start + elapsed * 1.0001, false, 1, elapsed});
  }
  // Revision 3 was stamped ten seconds before a file showed the store still at 2.
  readings.push_back({3, start + absl::Seconds(50), false, 1, absl::Seconds(50)});
  const Placement placement =
      PlaceTime(readings, start + absl::Seconds(55), absl::InfiniteFuture());
  EXPECT_TRUE(placement.is_exact());
  EXPECT_FALSE(placement.is_doubtful);
}

}  // namespace
}  // namespace pintle::server::archive
