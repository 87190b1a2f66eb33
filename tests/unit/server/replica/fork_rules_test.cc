#include "server/replica/timelines/fork_rules.h"

#include <gtest/gtest.h>

#include <random>
#include <tuple>
#include <vector>

#include "server/replica/timelines/comparison.h"
#include "tests/unit/server/replica/fork_sides.h"

namespace pintle::server::replica {
namespace {

constexpr ForkDecision kWaits = ForkDecision::kUndecided;
constexpr ForkDecision kStops = ForkDecision::kOwnYields;
constexpr ForkDecision kServes = ForkDecision::kOtherYields;
constexpr ForkDecision kBothServe = ForkDecision::kApart;

struct ForkScene {
  TimelineStatus first = Original();
  TimelineStatus second = RecoveredAlone();
  Circumstances known_to_first{};
};

// A change of the scene, and what each of the two members then decides.
struct ForkRow {
  const char* name;
  void (*change)(ForkScene&);
  ForkDecision of_first;
  ForkDecision of_second;
};

void ExpectDecisions(const ForkScene& start, const std::vector<ForkRow>& rows) {
  for (const ForkRow& row : rows) {
    ForkScene scene = start;
    row.change(scene);
    EXPECT_EQ(DecideFork(scene.first, scene.second, scene.known_to_first), row.of_first)
        << row.name;
    EXPECT_EQ(DecideFork(scene.second, scene.first, {}), row.of_second) << row.name;
  }
}

void LoseQuorumFor(absl::Duration pause, TimelineStatus& side) {
  side.in_step = false;
  side.run->pause = pause;
  if (pause > ServingRun::kMaxPause) side.run.reset();
}

// The first side is the older timeline. Where the two differ, only it can see the reason, and its
// refusal tells the newer one.
TEST(DecideFork, LetsNoNewTimelineStopOneThatNeverStopped) {
  ExpectDecisions(
      {},
      {{"1: a mistaken recovery", [](ForkScene&) {}, kServes, kStops},
       {"2: it has grown", [](ForkScene& s) { s.second.is_alone = false; }, kBothServe, kBothServe},
       {"2: it has taken the majority",
        [](ForkScene& s) {
          s.first.voters = {1, 2};
        },
        kBothServe, kBothServe},
       {"2: it has stopped a member", [](ForkScene& s) { s.known_to_first.stopped = {3}; },
        kBothServe, kStops},
       {"2: it runs elsewhere", [](ForkScene& s) { s.known_to_first.other_is_elsewhere = true; },
        kBothServe, kStops},
       {"2: it continues a cluster that the first is a copy of",
        [](ForkScene& s) {
          s.first.timeline = {.id = 5, .kind = Timeline::Kind::kRecovered};
          s.first.age = absl::Hours(1);
          s.first.apart = {7};
        },
        kBothServe, kBothServe},
       {"2: it is too young to be sure",
        [](ForkScene& s) {
          s.first.voters = {1, 2};
          s.second.age = absl::Seconds(5);
        },
        kWaits, kWaits},
       {"3: a copy of a running member, after a restart of the cluster",
        [](ForkScene& s) {
          s.first.run->length = absl::Seconds(10);
          s.known_to_first.other_is_copy = true;
        },
        kBothServe, kServes},
       {"4: an election", [](ForkScene& s) { LoseQuorumFor(absl::Seconds(20), s.first); }, kWaits,
        kWaits}});
}

TEST(DecideFork, StopsATimelineThatWasReplaced) {
  ExpectDecisions(
      {}, {{"5: its members return", [](ForkScene& s) { s.first.run->length = absl::Seconds(10); },
            kStops, kServes},
           {"5: its pause is long", [](ForkScene& s) { LoseQuorumFor(absl::Minutes(1), s.first); },
            kStops, kServes},
           {"5: its majority was taken",
            [](ForkScene& s) {
              s.first.voters = {1, 2};
              LoseQuorumFor(absl::Seconds(20), s.first);
            },
            kStops, kServes},
           {"it has only just started",
            [](ForkScene& s) {
              LoseQuorumFor(absl::Minutes(1), s.first);
              s.first.is_settled = false;
            },
            kWaits, kWaits},
           {"the new timeline has no quorum",
            [](ForkScene& s) {
              s.first.run.reset();
              s.second.in_step = false;
            },
            kWaits, kWaits}});
}

TEST(DecideFork, PutsTheOperatorsChoiceAndEarlierOutcomesBeforeTheRows) {
  ExpectDecisions({}, {{"resumed",
                        [](ForkScene& s) {
                          s.second.rival = 7;
                          s.second.round = 1;
                        },
                        kStops, kServes},
                       {"resumed, without a quorum yet",
                        [](ForkScene& s) {
                          s.second.rival = 7;
                          s.second.round = 1;
                          s.second.in_step = false;
                        },
                        kWaits, kWaits},
                       {"apart, and restarted",
                        [](ForkScene& s) {
                          s.first.apart = {9};
                          s.first.run.reset();
                        },
                        kBothServe, kBothServe},
                       {"a store is being rebuilt",
                        [](ForkScene& s) { s.first.is_complete = false; }, kWaits, kWaits}});
}

TEST(DecideFork, StopsAHistoryOnlyForOneThatHasAQuorum) {
  ExpectDecisions({.second = Original()},
                  {{"outvoted", [](ForkScene& s) { LoseQuorumFor(absl::Seconds(3), s.first); },
                    kStops, kServes},
                   {"in an election",
                    [](ForkScene& s) { LoseQuorumFor(absl::Seconds(2), s.first); }, kWaits, kWaits},
                   {"no quorum at all",
                    [](ForkScene& s) {
                      LoseQuorumFor(absl::Hours(1), s.first);
                      s.second = s.first;
                    },
                    kWaits, kWaits},
                   {"the same voters", [](ForkScene&) {}, kWaits, kWaits},
                   {"fewer voters", [](ForkScene& s) { s.first.voters = {1}; }, kStops, kServes},
                   {"fewer voters, but a longer run",
                    [](ForkScene& s) {
                      s.first.voters = {1};
                      s.first.run->length = absl::Hours(2);
                    },
                    kServes, kStops},
                   {"the quorum may be a clone's",
                    [](ForkScene& s) {
                      LoseQuorumFor(absl::Hours(1), s.first);
                      s.known_to_first.other_is_elsewhere = true;
                    },
                    kWaits, kServes},
                   {"disks may be returning",
                    [](ForkScene& s) {
                      LoseQuorumFor(absl::Hours(1), s.first);
                      s.second.listed = {{.id = 2, .data_dir = 22}};
                    },
                    kWaits, kWaits}});
}

TEST(DecideFork, LetsOnlyOneOfTwoSiblingsOfTheSameAgeDecideOnAccepting) {
  TimelineStatus low = RecoveredAlone();
  TimelineStatus high = RecoveredAlone();
  high.timeline.id = 11;
  EXPECT_EQ(DecideFork(low, high, {.other_has_dialed = true}), kWaits);
  EXPECT_EQ(DecideFork(high, low, {.other_has_dialed = true}), kStops);
  EXPECT_EQ(DecideFork(low, high, {}), kServes);
}

TEST(DecideFork, NoCopyStopsAMajorityThatNeverStoppedWhateverItsClockSays) {
  for (const absl::Duration error : {-absl::Hours(100'000), absl::Hours(100'000)}) {
    TimelineStatus copy = RecoveredAlone();
    copy.timeline.began += error;
    EXPECT_EQ(DecideFork(Original(), copy, {.other_is_elsewhere = true}), ForkDecision::kApart);
    copy.is_alone = false;
    copy.voters = {1, 2, 3};  // a restore with the same flags
    EXPECT_EQ(DecideFork(Original(), copy, {}), ForkDecision::kApart);
    TimelineStatus electing = Original();
    electing.in_step = false;
    EXPECT_EQ(DecideFork(electing, copy, {}), ForkDecision::kUndecided);

    TimelineStatus sibling = Original();  // itself restored, after the copy's backup was taken
    sibling.timeline = {.id = 5, .kind = Timeline::Kind::kRestored, .began = kToday};
    sibling.age = absl::Hours(2);
    EXPECT_TRUE(IsNewer(copy, sibling));
    EXPECT_EQ(DecideFork(sibling, copy, {}), ForkDecision::kApart);
  }
}

TEST(DecideFork, TheTwoSidesNeverContradictEachOther) {
  std::mt19937 random(1);
  const auto varied = [&random](TimelineStatus status, uint64_t rival) {
    status.in_step = random() % 2 == 0;
    status.is_alone = random() % 2 == 0;
    status.is_settled = random() % 2 == 0;
    if (random() % 2 == 0) status.run.reset();
    status.rival = rival;
    status.round = random() % 3;
    return status;
  };
  for (int i = 0; i < 10'000; ++i) {
    const TimelineStatus a = varied(Original(), 9);
    const TimelineStatus b = varied(RecoveredAlone(), 7);
    const ForkDecision of_a = DecideFork(a, b, {});
    const ForkDecision of_b = DecideFork(b, a, {});
    ASSERT_TRUE(of_a == ForkDecision::kUndecided ||
                (of_a == ForkDecision::kApart) == (of_a == of_b));
    // Whichever side is left can serve.
    for (const auto& [decision, own, other] : {std::tuple(of_a, a, b), std::tuple(of_b, b, a)})
      ASSERT_TRUE(decision == ForkDecision::kUndecided || decision == ForkDecision::kApart ||
                  (decision == ForkDecision::kOwnYields ? other : own).in_step);
  }
}

}  // namespace
}  // namespace pintle::server::replica
