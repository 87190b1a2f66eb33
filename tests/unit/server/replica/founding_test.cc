#include "server/replica/membership/founding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/timelines/meeting.h"
#include "server/replica/timelines/refounding.h"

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

Standing StandingIn(const MemberList& list, uint64_t id, bool in_step,
                    uint64_t cluster_id = kFoundedCluster) {
  Standing standing{.cluster_id = cluster_id,
                    .member = *list.Find(id),
                    .timeline = FirstTimeline(cluster_id),
                    .is_complete = true,
                    .in_step = in_step,
                    .is_settled = true,
                    .listed = SummaryOf(list, {1, 2, 3})};
  standing.member.name = absl::StrCat("m", id % 10);
  for (const ClusterMember& member : list.members) standing.voters.push_back(member.id);
  Standing decoded;
  EXPECT_TRUE(DecodeStanding(EncodeStanding(standing), decoded));
  return decoded;
}

// Members 1 and 2 have founded it on empty disks.
Standing Refounded() { return StandingIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 1, true); }

TEST(Refounding, StopsTheNewClusterWhateverTheOlderOneHasBeenThrough) {
  const MemberList original = ListWith({{1, 11}, {2, 12}, {3, 13}});
  Standing restored = StandingIn(original, 3, false);
  restored.timeline = {.id = 9, .kind = Timeline::Kind::kRestored};
  Standing previous_release = StandingIn(original, 3, false);
  previous_release.listed.clear();
  previous_release.history.marks[raft::Term(1)] = 1;
  Standing fresh = Refounded();
  fresh.history.marks[raft::Term(1)] = 2;
  for (const Standing& older :
       {StandingIn(original, 3, false), restored, previous_release,
        StandingIn(ListWith({{11, 11}, {12, 12}, {13, 13}}), 13, false),  // all were replaced
        StandingIn(ListWith({{11, 11}, {12, 12}, {13, 13}}), 13, false, /*cluster_id=*/8)}) {
    ASSERT_TRUE(AreRelated(fresh, older));
    EXPECT_EQ(Judge(fresh, older, {}), Verdict::kOwnYields);
    EXPECT_EQ(Judge(older, fresh, {}), Verdict::kOtherYields);
  }
}

TEST(Refounding, IsMeantWithANewToken) {
  const MemberList list = ListWith({{11, 11}, {12, 12}, {13, 13}});
  Standing older = StandingIn(list, 13, false, /*cluster_id=*/8);
  Standing fresh = Refounded();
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
  older = StandingIn(ListWith({{1, 11}, {12, 12}, {13, 13}}), 13, false, /*cluster_id=*/8);
  EXPECT_TRUE(is_refounding(100, kDefaultToken)) << "member 13 has joined without the token";
}

// Member 13 had joined. Its settings give it the ID 3.
TEST(RestoredMember, TakesThePlaceOfTheMemberAtItsAddress) {
  Standing old = StandingIn(ListWith({{1, 11}, {12, 12}, {13, 13}}), 1, true);
  Standing restored = StandingIn(ListWith({{3, 23}}), 3, true, /*cluster_id=*/8);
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
  EXPECT_EQ(Judge(old, restored, {}), Verdict::kOwnYields);
  old.run->length = absl::Hours(1);
  EXPECT_EQ(Judge(restored, old, {}), Verdict::kOwnYields);
  old.voters = {1, 13};
  EXPECT_EQ(Judge(restored, old, {}), Verdict::kApart) << "the old side has no majority left";

  restored.token = 100;
  EXPECT_FALSE(AreRelated(old, restored));
}

TEST(Refounding, StopsALoneFounderWhoseEarlierClusterHasGrown) {
  const Standing older = StandingIn(ListWith({{1, 11}, {14, 14}}), 14, false);
  EXPECT_EQ(Judge(StandingIn(ListWith({{1, 21}}), 1, true), older, {}), Verdict::kOwnYields);
}

TEST(Refounding, NeverStopsTheOlderData) {
  Standing lone = StandingIn(ListWith({{1, 11}}), 1, true);
  Standing grown = StandingIn(ListWith({{1, 21}, {14, 14}}), 14, false);
  Standing pair = StandingIn(ListWith({{1, 11}, {2, 12}, {3, 0}}), 1, true);
  Standing complete = StandingIn(ListWith({{1, 21}, {2, 22}, {3, 23}}), 3, false);
  for (auto [older, newer] : {std::pair(lone, grown), std::pair(pair, complete)}) {
    older.data_age = absl::Hours(1);
    newer.data_age = absl::Minutes(1);
    EXPECT_EQ(Judge(older, newer, {}), Verdict::kUndecided);
    EXPECT_EQ(Judge(newer, older, {}), Verdict::kUndecided);
  }
}

TEST(Refounding, LetsNoLeftoverMemberStopAClusterOfAllInitialMembers) {
  const Standing leftover = StandingIn(ListWith({{1, 11}, {2, 12}, {3, 13}, {14, 14}}), 14, false);
  EXPECT_FALSE(IsRefounding(StandingIn(ListWith({{1, 21}, {2, 22}, {3, 23}}), 1, true), leftover));
}

TEST(Refounding, IsNotSeenWithinOneClusterOrBetweenStrangers) {
  const Standing serving = Refounded();
  const std::vector<Standing> others = {
      StandingIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 3, false),  // it is about to join
      StandingIn(ListWith({{1, 0}, {2, 0}, {3, 0}}), 3, false),    // and far behind
      StandingIn(ListWith({{13, 13}, {14, 14}}), 13, true, /*cluster_id=*/8)};
  for (const Standing& other : others) EXPECT_FALSE(IsRefounding(serving, other));

  const Standing older = StandingIn(ListWith({{1, 11}, {2, 12}, {3, 13}}), 3, false);
  Standing restored = serving;
  restored.timeline = {.id = 9, .kind = Timeline::Kind::kRestored};
  EXPECT_FALSE(IsRefounding(restored, older));
  Standing migrated = serving;
  migrated.listed = SummaryOf(ListWith({{1, 21}, {2, 22}, {3, 0}}), {});
  EXPECT_FALSE(IsRefounding(migrated, older));
  const Standing with_added = StandingIn(ListWith({{1, 21}, {2, 22}, {13, 0}}), 1, true);
  EXPECT_FALSE(IsRefounding(with_added, older)) << "member 13 is no initial member";
}

TEST(Refounding, NeverStopsAMemberWithoutAQuorumIfEachSideLacksAMember) {
  Standing older = StandingIn(ListWith({{1, 11}, {2, 0}, {3, 13}}), 3, false);
  Standing fresh = StandingIn(ListWith({{1, 21}, {2, 22}, {3, 0}}), 1, true);
  older.age = absl::Hours(1);
  EXPECT_EQ(Judge(fresh, older, {}), Verdict::kOwnYields);
  fresh.age = absl::Hours(2);
  EXPECT_EQ(Judge(fresh, older, {}), Verdict::kUndecided);
  EXPECT_EQ(Judge(older, fresh, {}), Verdict::kUndecided);

  // The timeline's age lacks the time during which the older member was down.
  fresh.data_age = absl::Hours(2);
  older.in_step = true;
  for (const auto data_age : {std::optional(absl::Hours(3)), std::optional<absl::Duration>()}) {
    older.data_age = data_age;
    EXPECT_EQ(Judge(fresh, older, {}), Verdict::kOwnYields);
    EXPECT_EQ(Judge(older, fresh, {}), Verdict::kOtherYields);
  }
}

TEST(Refounding, FollowsTheOperatorsLatestChoice) {
  const Standing older = StandingIn(ListWith({{1, 11}, {2, 12}, {3, 13}}), 3, false);
  const Meeting stopped{Meeting::Outcome::kYielded, absl::UnixEpoch(), Refounded(), older};
  EXPECT_THAT(stopped.Text(), testing::HasSubstr("but m3 has older data"));
  ASSERT_TRUE(stopped.CanResume());
  const Standing chosen = Resumed(stopped).own;
  EXPECT_EQ(Judge(chosen, older, {}), Verdict::kOtherYields);
  EXPECT_EQ(Judge(older, chosen, {}), Verdict::kOwnYields);

  const Meeting overruled{Meeting::Outcome::kYielded, absl::UnixEpoch(), older, chosen};
  EXPECT_THAT(overruled.Text(), testing::HasSubstr("has chosen that of m1"));
  EXPECT_EQ(Judge(chosen, Resumed(overruled).own, {}), Verdict::kOwnYields);
}

}  // namespace
}  // namespace pintle::server::replica
