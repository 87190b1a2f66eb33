#include "server/replica/membership/founding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/timelines/comparison.h"
#include "server/replica/timelines/fork.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kFoundedCluster = 7;

// Member N is at the address of its last digit. A data directory of 0 has never joined.
MemberList ListWith(const std::vector<std::pair<uint64_t, uint64_t>>& ids_and_data_dirs) {
  MemberList list;
  for (const auto& [id, data_dir] : ids_and_data_dirs) {
    list.members.push_back({.id = id,
                            .peer_urls = {absl::StrCat("http://m", id % 10)},
                            .data_dir = {.high = 0, .low = data_dir}});
  }
  return list;
}

MemberListResponse ResponseWith(const MemberList& list, uint64_t cluster_id = kFoundedCluster) {
  return {.facts = JoinFacts{.cluster_id = cluster_id, .list = list}};
}

// For member 1 of three.
absl::StatusOr<Founding> DecideAfter(absl::StatusOr<MemberListResponse> second,
                                     absl::StatusOr<MemberListResponse> third,
                                     bool restores = false) {
  return DecideFounding({kFoundedCluster, 1, restores},
                        {{2, "m2", std::move(second)}, {3, "m3", std::move(third)}});
}

TEST(DecideFounding, NeedsEveryMemberToSayThatItHasNoData) {
  const MemberListResponse none{.has_no_data = true};
  EXPECT_EQ(DecideAfter(none, none).value(), Founding::kNewCluster);
  EXPECT_EQ(DecideFounding({kFoundedCluster, 1}, {}).value(), Founding::kNewCluster);
  const absl::Status silent = DecideAfter(none, absl::UnavailableError("refused")).status();
  EXPECT_TRUE(absl::IsUnavailable(silent));
  EXPECT_EQ(silent.message(), "m3 does not respond (refused)");
  EXPECT_TRUE(absl::IsUnavailable(DecideAfter(none, MemberListResponse()).status()))
      << "it may rebuild its store";
}

TEST(DecideFounding, RejectsAMemberThatTheClusterDoesNotExpect) {
  const MemberListResponse none{.has_no_data = true};
  for (const MemberListResponse& body : {ResponseWith(ListWith({{1, 11}, {2, 12}, {3, 13}})),
                                         ResponseWith(ListWith({{2, 12}, {3, 13}})),
                                         ResponseWith(ListWith({{1, 0}, {2, 12}, {3, 13}}), 8)}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(DecideAfter(none, body).status()));
    EXPECT_TRUE(absl::IsFailedPrecondition(DecideAfter(none, body, /*restores=*/true).status()));
  }
}

TEST(DecideFounding, AdmitsALateMemberOnlyIfTheEmptyOnesAreAMinority) {
  const MemberListResponse none{.has_no_data = true};
  const MemberListResponse started = ResponseWith(ListWith({{1, 0}, {2, 12}, {3, 13}}));
  EXPECT_EQ(DecideAfter(started, started).value(), Founding::kLateFounder);
  for (const bool restores : {false, true}) {
    EXPECT_TRUE(absl::IsUnavailable(
        DecideAfter(absl::UnavailableError("down"), started, restores).status()))
        << "that list may be outdated";
    EXPECT_TRUE(absl::IsUnavailable(DecideAfter(none, started, restores).status()));
  }
  const MemberListResponse restored = ResponseWith(ListWith({{1, 0}, {2, 0}, {3, 0}}));
  EXPECT_TRUE(absl::IsUnavailable(DecideAfter(none, restored).status()));
  EXPECT_EQ(DecideAfter(none, restored, /*restores=*/true).value(), Founding::kNewCluster);
}

TEST(DecideFounding, TakesAClusterOfAnEarlierTokenForNoData) {
  const auto decide = [](uint64_t own_token, uint64_t token, uint64_t first_id) {
    MemberListResponse old = ResponseWith(ListWith({{first_id, 11}, {12, 12}, {13, 13}}), 8);
    old.token = token;
    return DecideFounding({.cluster_id = kFoundedCluster, .id = 1, .token = own_token},
                          {{2, "m2", old}, {3, "m3", old}})
        .ok();
  };
  EXPECT_TRUE(decide(100, 200, 11));
  EXPECT_TRUE(decide(100, kKeyringToken, 11));
  EXPECT_FALSE(decide(100, 100, 11));
  EXPECT_FALSE(decide(100, kUnknownToken, 11));
  EXPECT_FALSE(decide(kDefaultToken, 200, 11));
  EXPECT_FALSE(decide(kKeyringToken, 200, 11));
  EXPECT_FALSE(decide(100, kDefaultToken, 1)) << "member 1 has got its ID from this token";
}

TimelineStatus TimelineStatusIn(const MemberList& list, uint64_t id, bool in_step,
                                uint64_t cluster_id = kFoundedCluster) {
  TimelineStatus status{.cluster_id = cluster_id,
                        .member = *list.Find(id),
                        .timeline = FirstTimeline(cluster_id),
                        .is_complete = true,
                        .in_step = in_step,
                        .is_settled = true,
                        .listed = SummaryOf(list, {1, 2, 3})};
  status.member.name = absl::StrCat("m", id % 10);
  for (const ClusterMember& member : list.members) status.voters.push_back(member.id);
  TimelineStatus decoded;
  EXPECT_TRUE(DecodeTimelineStatus(EncodeTimelineStatus(status), decoded));
  return decoded;
}

// Members 1 and 2 have founded it on empty disks.
TimelineStatus Refounded() {
  return TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 1, true);
}

TEST(Refounding, StopsTheNewClusterWhateverTheOlderOneHasBeenThrough) {
  const MemberList original = ListWith({{1, 11}, {2, 12}, {3, 13}});
  TimelineStatus restored = TimelineStatusIn(original, 3, false);
  restored.timeline = {.id = 9, .kind = Timeline::Kind::kRestored};
  TimelineStatus without_list = TimelineStatusIn(original, 3, false);
  without_list.listed.clear();
  without_list.epochs.chain.Begin({.id = 1, .term = 1, .start = {1, 1}});
  TimelineStatus fresh = Refounded();
  fresh.epochs.chain.Begin({.id = 2, .term = 1, .start = {1, 1}});
  for (const TimelineStatus& older :
       {TimelineStatusIn(original, 3, false), restored, without_list,
        TimelineStatusIn(ListWith({{11, 11}, {12, 12}, {13, 13}}), 13, false),  // all were replaced
        TimelineStatusIn(ListWith({{11, 11}, {12, 12}, {13, 13}}), 13, false, /*cluster_id=*/8)}) {
    ASSERT_TRUE(AreRelated(fresh, older));
    EXPECT_EQ(DecideFork(fresh, older, {}), ForkDecision::kOwnYields);
    EXPECT_EQ(DecideFork(older, fresh, {}), ForkDecision::kOtherYields);
  }
}

TEST(Refounding, IsMeantWithANewToken) {
  const MemberList list = ListWith({{11, 11}, {12, 12}, {13, 13}});
  TimelineStatus older = TimelineStatusIn(list, 13, false, /*cluster_id=*/8);
  TimelineStatus fresh = Refounded();
  const auto is_refounding = [&](uint64_t fresh_token, uint64_t older_token) {
    fresh.token = fresh_token;
    older.token = older_token;
    return IsRefounding(fresh, older);
  };
  EXPECT_FALSE(is_refounding(100, 200));
  EXPECT_FALSE(is_refounding(100, kDefaultToken));
  EXPECT_TRUE(is_refounding(100, 100)) << "the older members may have moved";
  EXPECT_TRUE(is_refounding(kDefaultToken, 200));
  EXPECT_TRUE(is_refounding(100, kUnknownToken));
  older.listed = SummaryOf(list, {11, 12, 13});
  EXPECT_FALSE(is_refounding(100, kUnknownToken)) << "its settings give other IDs";
  older = TimelineStatusIn(ListWith({{1, 11}, {12, 12}, {13, 13}}), 13, false, /*cluster_id=*/8);
  EXPECT_TRUE(is_refounding(100, kDefaultToken)) << "member 13 has joined without the token";
}

// Member 13 had joined. Its settings give it the ID 3.
TEST(RestoredMember, TakesThePlaceOfTheMemberAtItsAddress) {
  TimelineStatus old = TimelineStatusIn(ListWith({{1, 11}, {12, 12}, {13, 13}}), 1, true);
  TimelineStatus restored = TimelineStatusIn(ListWith({{3, 23}}), 3, true, /*cluster_id=*/8);
  restored.timeline = {.id = 9, .kind = Timeline::Kind::kRestored};
  restored.is_alone = true;
  restored.age = absl::Minutes(1);
  old.token = restored.token = kDefaultToken;
  EXPECT_FALSE(AreRelated(old, restored)) << "it may be a stranger";
  old.token = restored.token = kKeyringToken;
  EXPECT_TRUE(AreRelated(old, restored));
  old.token = restored.token = kDefaultToken;
  restored.timeline.ancestors = {{.id = 10}, {.id = kFoundedCluster}};
  ASSERT_TRUE(AreRelated(old, restored) && AreRelated(restored, old));

  old.run = ServingRun{.length = absl::Seconds(1)};
  EXPECT_EQ(DecideFork(old, restored, {}), ForkDecision::kOwnYields);
  old.run->length = absl::Hours(1);
  EXPECT_EQ(DecideFork(restored, old, {}), ForkDecision::kOwnYields);
  old.voters = {1, 13};
  EXPECT_EQ(DecideFork(restored, old, {}), ForkDecision::kApart)
      << "the old side has no majority left";

  restored.token = 100;
  EXPECT_FALSE(AreRelated(old, restored));
}

TEST(Refounding, StopsALoneFounderWhoseEarlierClusterHasGrown) {
  const TimelineStatus older = TimelineStatusIn(ListWith({{1, 11}, {14, 14}}), 14, false);
  EXPECT_EQ(DecideFork(TimelineStatusIn(ListWith({{1, 21}}), 1, true), older, {}),
            ForkDecision::kOwnYields);
}

TEST(Refounding, NeverStopsTheOlderData) {
  TimelineStatus lone = TimelineStatusIn(ListWith({{1, 11}}), 1, true);
  TimelineStatus grown = TimelineStatusIn(ListWith({{1, 21}, {14, 14}}), 14, false);
  TimelineStatus pair = TimelineStatusIn(ListWith({{1, 11}, {2, 12}, {3, 0}}), 1, true);
  TimelineStatus complete = TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {3, 23}}), 3, false);
  for (auto [older, newer] : {std::pair(lone, grown), std::pair(pair, complete)}) {
    older.data_age = absl::Hours(1);
    newer.data_age = absl::Minutes(1);
    EXPECT_EQ(DecideFork(older, newer, {}), ForkDecision::kUndecided);
    EXPECT_EQ(DecideFork(newer, older, {}), ForkDecision::kUndecided);
  }
}

TEST(Refounding, LetsNoLeftoverMemberStopAClusterOfAllInitialMembers) {
  const TimelineStatus leftover =
      TimelineStatusIn(ListWith({{1, 11}, {2, 12}, {3, 13}, {14, 14}}), 14, false);
  EXPECT_FALSE(
      IsRefounding(TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {3, 23}}), 1, true), leftover));
}

TEST(Refounding, IsNotSeenWithinOneClusterOrBetweenStrangers) {
  const TimelineStatus serving = Refounded();
  const std::vector<TimelineStatus> others = {
      TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 3, false),  // it is about to join
      TimelineStatusIn(ListWith({{1, 0}, {2, 0}, {3, 0}}), 3, false),    // and far behind
      TimelineStatusIn(ListWith({{13, 13}, {14, 14}}), 13, true, /*cluster_id=*/8)};
  for (const TimelineStatus& other : others) EXPECT_FALSE(IsRefounding(serving, other));

  const TimelineStatus older = TimelineStatusIn(ListWith({{1, 11}, {2, 12}, {3, 13}}), 3, false);
  TimelineStatus restored = serving;
  restored.timeline = {.id = 9, .kind = Timeline::Kind::kRestored};
  EXPECT_FALSE(IsRefounding(restored, older));
  TimelineStatus migrated = serving;
  migrated.listed = SummaryOf(ListWith({{1, 21}, {2, 22}, {3, 0}}), {});
  EXPECT_FALSE(IsRefounding(migrated, older));
  const TimelineStatus with_added =
      TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {13, 0}}), 1, true);
  EXPECT_FALSE(IsRefounding(with_added, older)) << "member 13 is no initial member";
}

TEST(Refounding, NeverStopsAMemberWithoutAQuorumIfEachSideLacksAMember) {
  TimelineStatus older = TimelineStatusIn(ListWith({{1, 11}, {2, 0}, {3, 13}}), 3, false);
  TimelineStatus fresh = TimelineStatusIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 1, true);
  older.age = absl::Hours(1);
  EXPECT_EQ(DecideFork(fresh, older, {}), ForkDecision::kOwnYields);
  fresh.age = absl::Hours(2);
  EXPECT_EQ(DecideFork(fresh, older, {}), ForkDecision::kUndecided);
  EXPECT_EQ(DecideFork(older, fresh, {}), ForkDecision::kUndecided);

  // The timeline's age lacks the time during which the older member was down.
  fresh.data_age = absl::Hours(2);
  older.in_step = true;
  for (const auto data_age : {std::optional(absl::Hours(3)), std::optional<absl::Duration>()}) {
    older.data_age = data_age;
    EXPECT_EQ(DecideFork(fresh, older, {}), ForkDecision::kOwnYields);
    EXPECT_EQ(DecideFork(older, fresh, {}), ForkDecision::kOtherYields);
  }
}

TEST(Refounding, FollowsTheOperatorsLatestChoice) {
  const TimelineStatus older = TimelineStatusIn(ListWith({{1, 11}, {2, 12}, {3, 13}}), 3, false);
  const Fork stopped{Fork::Outcome::kYielded, absl::UnixEpoch(), Refounded(), older};
  EXPECT_THAT(stopped.Text(), testing::HasSubstr("but m3 has older data"));
  ASSERT_TRUE(stopped.CanResume());
  const TimelineStatus chosen = Resumed(stopped).own;
  EXPECT_EQ(DecideFork(chosen, older, {}), ForkDecision::kOtherYields);
  EXPECT_EQ(DecideFork(older, chosen, {}), ForkDecision::kOwnYields);

  const Fork overruled{Fork::Outcome::kYielded, absl::UnixEpoch(), older, chosen};
  EXPECT_THAT(overruled.Text(), testing::HasSubstr("has chosen that of m1"));
  EXPECT_EQ(DecideFork(chosen, Resumed(overruled).own, {}), ForkDecision::kOwnYields);
}

}  // namespace
}  // namespace pintle::server::replica
