#include "server/replica/membership/timeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <variant>

#include "proto/pintle/peer.pb.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/previous_release/timeline_writes.h"
#include "server/replica/timelines/fork.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/replica/timelines/timeline_status_file.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

using previous_release::History;
using testing::HasSubstr;

constexpr absl::Time kToday = absl::FromUnixSeconds(1'800'000'000);

// Member 2 of three, whose cluster has served for an hour.
TimelineStatus Original() {
  return {.cluster_id = 7,
          .member = {.id = 2, .name = "m2", .peer_urls = {"http://m2:2380"}},
          .timeline = FirstTimeline(7),
          .is_complete = true,
          .revision = 150,
          .voters = {1, 2, 3},
          .in_step = true,
          .is_settled = true,
          .run = ServingRun{.length = absl::Hours(1)}};
}

// Member 1, recovered a minute ago at revision 100.
TimelineStatus RecoveredAlone() {
  return {.cluster_id = 7,
          .member = {.id = 1, .name = "m1"},
          .timeline = {.id = 9,
                       .kind = Timeline::Kind::kRecovered,
                       .began = kToday - absl::Minutes(1),
                       .first_revision = 5000,
                       .ancestors = {{.id = 7, .last_revision = 100}}},
          .is_complete = true,
          .revision = 5003,
          .voters = {1},
          .is_alone = true,
          .in_step = true,
          .is_settled = true,
          .run = ServingRun{.length = absl::Seconds(59)},
          .age = absl::Minutes(1)};
}

TEST(RaisedRevision, FollowsTheClockAndStaysBelow14Digits) {
  EXPECT_EQ(RaisedRevision(5, kToday + absl::Seconds(1)) - RaisedRevision(900, kToday), 10'000);
  EXPECT_LT(RaisedRevision(5, kToday + absl::Hours(24 * 365 * 500)), 10'000'000'000'000);
  EXPECT_GT(RaisedRevision(5, absl::UnixEpoch()), 1'000'000);
}

TEST(RaisedRevision, SeparatesTwoRestoresOfABackupThatIsAheadOfTheClock) {
  const int64_t ahead = RevisionOfClock(kToday) + 123'456'789'012;
  EXPECT_GT(RaisedRevision(ahead, kToday), ahead + 1'000'000);
  EXPECT_EQ(RaisedRevision(ahead, kToday + absl::Seconds(1)) - RaisedRevision(ahead, kToday),
            10'000);
}

TEST(WritesOnlyIn, CountsFromTheLastSharedRevision) {
  TimelineStatus recovered = RecoveredAlone();
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), recovered.lineage()).Text(), "50 writes");
  EXPECT_EQ(WritesOnlyIn(recovered.lineage(), Original().lineage()).Text(), "3 writes");
  // A leader that was cut off has kept entries that the others replaced.
  recovered.timeline.ancestors = {{.id = 7, .last_revision = 160, .unconfirmed = 20}};
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), recovered.lineage()).Text(), "up to 10 writes");
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), {}).Text(), "up to 149 writes");
}

TEST(Judge, ALoneMemberYieldsOnlyToAMajorityThatNeverStopped) {
  const auto decision = [](const TimelineStatus& own, const TimelineStatus& other) {
    return Judge(own, other, {});
  };
  EXPECT_EQ(decision(RecoveredAlone(), Original()), ForkDecision::kOwnYields);
  EXPECT_EQ(decision(Original(), RecoveredAlone()), ForkDecision::kOtherYields);
  EXPECT_EQ(Judge(RecoveredAlone(), Original(), {.stopped = {3}}), ForkDecision::kApart);

  TimelineStatus grown = RecoveredAlone();
  grown.is_alone = false;
  EXPECT_EQ(decision(grown, Original()), ForkDecision::kApart);

  TimelineStatus other = Original();
  other.run = ServingRun{.length = absl::Seconds(10)};
  EXPECT_EQ(decision(RecoveredAlone(), other), ForkDecision::kOtherYields);
  other = Original();
  other.in_step = false;  // in an election
  EXPECT_EQ(decision(RecoveredAlone(), other), ForkDecision::kUndecided);
  other.run.reset();
  EXPECT_EQ(decision(RecoveredAlone(), other), ForkDecision::kOtherYields);
  other.is_settled = false;  // it has just restarted
  EXPECT_EQ(decision(RecoveredAlone(), other), ForkDecision::kUndecided);
}

TEST(Judge, NoCopyStopsAMajorityThatNeverStoppedWhateverItsClockSays) {
  for (const absl::Duration error : {-absl::Hours(100'000), absl::Hours(100'000)}) {
    TimelineStatus copy = RecoveredAlone();
    copy.timeline.began += error;
    EXPECT_EQ(Judge(Original(), copy, {.other_is_elsewhere = true}), ForkDecision::kApart);
    copy.is_alone = false;
    copy.voters = {1, 2, 3};  // a restore with the same flags
    EXPECT_EQ(Judge(Original(), copy, {}), ForkDecision::kApart);
    TimelineStatus electing = Original();
    electing.in_step = false;
    EXPECT_EQ(Judge(electing, copy, {}), ForkDecision::kUndecided);

    TimelineStatus sibling = Original();  // itself restored, after the copy's backup was taken
    sibling.timeline = {.id = 5, .kind = Timeline::Kind::kRestored, .began = kToday};
    sibling.age = absl::Hours(2);
    EXPECT_TRUE(IsNewer(copy, sibling));
    EXPECT_EQ(Judge(sibling, copy, {}), ForkDecision::kApart);
  }
}

TEST(Judge, TimelinesStayApartAfterARestart) {
  TimelineStatus restarted = Original();
  restarted.run.reset();
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {}), ForkDecision::kOwnYields);
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {.other_is_copy = true}), ForkDecision::kApart);
  restarted.apart = {9};
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {}), ForkDecision::kApart);
  EXPECT_EQ(Judge(RecoveredAlone(), restarted, {}), ForkDecision::kApart);
}

TEST(Judge, ACopyDoesNotStopALaterRecoveryOfItsCluster) {
  TimelineStatus copy = RecoveredAlone();
  copy.apart = {7};
  TimelineStatus survivor = RecoveredAlone();
  survivor.member.id = 2;
  survivor.voters = {2};
  survivor.timeline.id = 11;
  survivor.age = absl::Seconds(10);
  EXPECT_EQ(Judge(survivor, copy, {}), ForkDecision::kApart);
  EXPECT_EQ(Judge(copy, survivor, {}), ForkDecision::kApart);
  survivor.timeline.ancestors = {{.id = 9}, {.id = 7}};  // a member of the copy itself
  EXPECT_EQ(Judge(survivor, copy, {}), ForkDecision::kOwnYields);
}

TEST(Judge, AHistoryYieldsOnlyToAQuorumAndNotDuringAnElection) {
  TimelineStatus own = Original();
  EXPECT_EQ(Judge(own, Original(), {}), ForkDecision::kUndecided);
  own.in_step = false;
  EXPECT_EQ(Judge(own, Original(), {}), ForkDecision::kUndecided);
  own.run.reset();
  EXPECT_EQ(Judge(own, own, {}), ForkDecision::kUndecided);
  EXPECT_EQ(Judge(own, Original(), {}), ForkDecision::kOwnYields);
  EXPECT_EQ(Judge(Original(), own, {}), ForkDecision::kOtherYields);
  own = Original();
  own.voters = {1};  // rolled back to when it was alone
  EXPECT_EQ(Judge(own, Original(), {}), ForkDecision::kOwnYields);
  EXPECT_EQ(Judge(Original(), own, {}), ForkDecision::kOtherYields);
}

// Each is a term, and its first and last index.
History HistoryOfTerms(const std::vector<std::array<uint64_t, 3>>& terms) {
  History history;
  for (const auto& [term, first, last] : terms)
    history.Add(raft::Term(term), {raft::Index(first), raft::Index(last)});
  return history;
}

TEST(History, ConflictsOnlyIfNoLogCanHoldBoth) {
  History own = HistoryOfTerms({{2, 1, 10}, {4, 11, 30}});
  const auto conflicts = [&own](const History& other) {
    History decoded;
    EXPECT_TRUE(DecodeHistory(EncodeHistory(other), decoded));
    EXPECT_EQ(decoded.ConflictsWith(own), own.ConflictsWith(other));
    return own.ConflictsWith(other);
  };
  EXPECT_FALSE(conflicts({}));
  EXPECT_FALSE(conflicts(HistoryOfTerms({{2, 1, 7}})));
  EXPECT_FALSE(conflicts(HistoryOfTerms({{4, 25, 90}, {9, 500, 600}})));
  EXPECT_FALSE(conflicts(HistoryOfTerms({{5, 31, 31}})));
  EXPECT_TRUE(conflicts(HistoryOfTerms({{5, 30, 9000}})));
  EXPECT_TRUE(conflicts(HistoryOfTerms({{2, 1, 11}})));
  EXPECT_TRUE(conflicts(HistoryOfTerms({{3, 500, 600}})));
  History again = own;
  own.marks[raft::Term(4)] = 1;
  EXPECT_FALSE(conflicts(again));
  again.marks[raft::Term(4)] = 2;
  EXPECT_TRUE(conflicts(again));
}

// Each is an epoch's ID, its term and its first index.
TimelineStatus WithEpochs(const std::vector<std::array<uint64_t, 3>>& epochs, Position end) {
  TimelineStatus timeline_status = Original();
  EpochChain& chain = timeline_status.epochs.chain;
  for (const auto& [id, term, first] : epochs) {
    chain.end.index = first - 1;
    chain.Begin({.id = id, .term = term, .start = {first, 1}});
  }
  chain.end = end;
  return timeline_status;
}

TEST(HaveForked, GoesByEntriesAndNotByRevisions) {
  const TimelineStatus own = WithEpochs({{11, 1, 1}, {12, 2, 10}}, {20, 5});
  EXPECT_FALSE(HaveForked(own, WithEpochs({{11, 1, 1}}, {9, 1})));
  EXPECT_TRUE(HaveForked(own, WithEpochs({{11, 1, 1}}, {10, 1})));
  EXPECT_TRUE(HaveForked(own, WithEpochs({{11, 1, 1}, {13, 2, 10}}, {20, 5})));
  EXPECT_FALSE(HaveForked(own, WithEpochs({{11, 1, 1}, {12, 2, 10}}, {19, 6}))) << "it is corrupt";
}

TEST(HaveForked, FindsASecondUseOfATermThatIsNotCommitted) {
  const TimelineStatus leader = WithEpochs({{11, 1, 1}, {12, 2, 10}}, {20, 5});
  for (const uint64_t id : {12U, 13U}) {
    TimelineStatus sent = WithEpochs({{11, 1, 1}}, {9, 1});
    sent.epochs.unconfirmed[raft::Term(2)] = id;
    TimelineStatus follower;
    ASSERT_TRUE(DecodeTimelineStatus(EncodeTimelineStatus(sent), follower));
    EXPECT_EQ(HaveForked(leader, follower), id != 12);
    EXPECT_EQ(HaveForked(follower, leader), id != 12);
  }
}

TEST(AreIncomparable, UsesTheTermsOnlyIfASideHasNoEpochs) {
  std::vector<std::array<uint64_t, 3>> epochs;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs + 1; ++i) epochs.push_back({i, i, i});
  TimelineStatus ahead = WithEpochs(epochs, {500, 1});
  EXPECT_TRUE(AreIncomparable(WithEpochs({{1, 1, 1}}, {1, 1}), ahead));
  EXPECT_FALSE(AreIncomparable(WithEpochs({{1, 1, 1}, {2, 2, 2}}, {2, 1}), ahead));
  EXPECT_TRUE(HaveForked(WithEpochs({{1, 1, 1}}, {2, 1}), ahead)) << "entry 2 is of epoch 2 there";
  ahead.history = HistoryOfTerms({{70, 70, 70}, {129, 129, 500}});
  TimelineStatus before_rise = Original();
  EXPECT_FALSE(AreIncomparable(before_rise, ahead)) << "it has nothing to lose";
  before_rise.history = HistoryOfTerms({{1, 1, 1}});
  EXPECT_TRUE(AreIncomparable(before_rise, ahead));
  before_rise.history = HistoryOfTerms({{70, 70, 70}});
  EXPECT_FALSE(AreIncomparable(before_rise, ahead));
}

TEST(Judge, TheTwoSidesNeverContradictEachOther) {
  std::mt19937 random(1);
  const auto varied = [&random](TimelineStatus timeline_status, uint64_t rival) {
    timeline_status.in_step = random() % 2 == 0;
    timeline_status.is_alone = random() % 2 == 0;
    timeline_status.is_settled = random() % 2 == 0;
    if (random() % 2 == 0) timeline_status.run.reset();
    timeline_status.rival = rival;
    timeline_status.round = random() % 3;
    return timeline_status;
  };
  for (int i = 0; i < 10'000; ++i) {
    const TimelineStatus a = varied(Original(), 9);
    const TimelineStatus b = varied(RecoveredAlone(), 7);
    const ForkDecision of_a = Judge(a, b, {});
    const ForkDecision of_b = Judge(b, a, {});
    ASSERT_TRUE(of_a == ForkDecision::kUndecided ||
                (of_a == ForkDecision::kApart) == (of_a == of_b));
    // Whichever side is left can serve.
    for (const auto& [decision, own, other] : {std::tuple(of_a, a, b), std::tuple(of_b, b, a)})
      ASSERT_TRUE(decision == ForkDecision::kUndecided || decision == ForkDecision::kApart ||
                  (decision == ForkDecision::kOwnYields ? other : own).in_step);
  }
}

TEST(Fork, NamesBothWaysOutAndResumingOutranksTheWinner) {
  const Fork fork{Fork::Outcome::kYielded, kToday, RecoveredAlone(), Original()};
  EXPECT_THAT(fork.Text(), HasSubstr("of m1 has stopped, with 3 writes"));
  EXPECT_THAT(fork.Text(), HasSubstr("of m2 keeps serving, with 50 writes"));
  EXPECT_THAT(fork.Advice(), HasSubstr("which undoes the recovery, run `pintle member add`"));
  EXPECT_EQ(Judge(Resumed(fork).own, Original(), {}), ForkDecision::kOtherYields);
  EXPECT_EQ(Judge(Original(), Resumed(fork).own, {}), ForkDecision::kOwnYields);
}

TEST(Fork, OffersNoResumeWithoutEnoughMembersForAQuorum) {
  TimelineStatus restored = RecoveredAlone();
  restored.voters = {1, 2, 3};
  const Fork fork{Fork::Outcome::kYielded, kToday, Original(), restored};
  EXPECT_THAT(fork.Advice(), HasSubstr("`pintle snapshot restore`"));
  EXPECT_TRUE((Fork{Fork::Outcome::kYielded, kToday, Original(), RecoveredAlone()}.CanResume()));
}

TEST(Fork, CountsNoMemberThatHasJoinedTheOtherSide) {
  TimelineStatus old = Original();
  old.listed = {{.id = 1, .address = 101}, {.id = 2, .address = 102}, {.id = 3, .address = 103}};
  TimelineStatus alone = RecoveredAlone();
  alone.listed = {old.listed.front()};
  TimelineStatus grown = alone;
  grown.voters.push_back(13);
  grown.listed.push_back({.id = 13, .address = 103});
  EXPECT_FALSE((Fork{Fork::Outcome::kYielded, kToday, old, grown}.CanResume()));

  Fork before_join{Fork::Outcome::kYielded, kToday, old, alone};
  before_join.NoteRunning(alone);
  EXPECT_TRUE(before_join.CanResume());
  before_join.NoteRunning(grown);
  EXPECT_FALSE(before_join.CanResume());

  // The older side lists address 103 in any case, so only a new ID there means a join.
  Fork newer_stopped{Fork::Outcome::kYielded, kToday, grown, old};
  newer_stopped.NoteRunning(old);
  EXPECT_TRUE(newer_stopped.CanResume());
  old.listed.back().id = 23;
  newer_stopped.NoteRunning(old);
  EXPECT_FALSE(newer_stopped.CanResume());
}

TEST(AreRelated, ARestoreWithAnotherTokenIsAClusterOfItsOwn) {
  TimelineStatus restored = RecoveredAlone();
  restored.cluster_id = 8;
  restored.timeline.former_cluster = 7;
  EXPECT_TRUE(AreRelated(restored, Original()) && AreRelated(Original(), restored));
  restored.member.id = 11;
  EXPECT_FALSE(AreRelated(restored, Original()) || AreRelated(Original(), restored));
}

TEST(AreRelated, ATokenThatAJoinedMemberLacksIsNotNew) {
  TimelineStatus restored = RecoveredAlone();
  restored.cluster_id = 8;
  restored.timeline.former_cluster = 7;
  restored.member.id = 11;
  restored.listed = {{.id = 11, .address = 101, .is_founder = true}};
  restored.token = 1234;
  TimelineStatus joined = Original();
  joined.listed = {{.id = 1, .address = 101}, {.id = 2, .address = 102}};
  joined.token = kDefaultToken;
  EXPECT_TRUE(AreRelated(restored, joined));
  joined.listed.front().is_founder = true;  // so the cluster does have the default token
  EXPECT_FALSE(AreRelated(restored, joined));
}

TEST(TimelineStatusFile, SavesTheLastCommitButNotEachOneOfALightLoad) {
  struct SteppedClock final : Clock {
    absl::Time Now() const override { return now; }
    absl::Time now = kToday;
  } clock;
  storage::MemoryFileSystem disk;
  for (const char* folder : {"/data", "/data/member"}) ASSERT_TRUE(disk.MakeFolder(folder).ok());
  StoreMailbox mailbox;
  TimelineStatusFile file(disk, "/data", clock, mailbox);
  TimelineStatus timeline_status = Original();
  int saves = 0;
  const auto commit_and_wait = [&](int seconds) {
    timeline_status.history.Add(raft::Term(1),
                                {raft::Index(1), timeline_status.history.last().index + 1});
    for (int tick = 0; tick < 10 * seconds; ++tick) {
      clock.now += absl::Milliseconds(100);
      file.Update(timeline_status);
      for (const StoreMailbox::WakeUp& wake_up : mailbox.queue().TakeAll()) {
        wake_up.write();
        ++saves;
      }
    }
  };
  for (int i = 0; i < 5; ++i) commit_and_wait(1);
  EXPECT_EQ(saves, 5);
  for (int i = 0; i < 300; ++i) commit_and_wait(1);
  EXPECT_LE(saves, 40);
  commit_and_wait(11);
  EXPECT_EQ(file.Load().history.last(), timeline_status.history.last());
}

TEST(TimelineStatusFile, TakesTheDatasAgeFromTheWallClockOnlyAcrossAReboot) {
  struct MachineClock final : Clock {
    absl::Time Now() const override { return now; }
    absl::Time WallTime() const override { return wall; }
    std::string BootId() const override { return boot; }
    absl::Time now = kToday;
    absl::Time wall = kToday;
    std::string boot = "first";
  } clock;
  storage::MemoryFileSystem disk;
  for (const char* folder : {"/data", "/data/member"}) ASSERT_TRUE(disk.MakeFolder(folder).ok());
  StoreMailbox mailbox;
  TimelineStatusFile file(disk, "/data", clock, mailbox);
  TimelineStatus timeline_status = Original();
  timeline_status.data_age = absl::Minutes(1);
  file.Update(timeline_status);
  for (const StoreMailbox::WakeUp& wake_up : mailbox.queue().TakeAll()) wake_up.write();
  clock.now += absl::Minutes(2);
  clock.wall += absl::Minutes(60);
  EXPECT_EQ(file.Load().data_age, absl::Minutes(3));
  clock.boot = "second";
  EXPECT_EQ(file.Load().data_age, absl::Minutes(61));
  clock.wall = absl::UnixEpoch();
  EXPECT_EQ(file.Load().data_age, std::nullopt);
}

TEST(TimelineStatus, FitsIntoAHandshakeAndSurvivesIt) {
  Hello hello;
  TimelineStatus timeline_status = RecoveredAlone();
  timeline_status.member.name.assign(10'000, 'n');
  timeline_status.timeline.ancestors.assign(100, {UINT64_MAX, INT64_MAX / 4, INT64_MAX / 4, 1000});
  timeline_status.timeline.dropped.assign(100, Original().member);
  timeline_status.voters.assign(100, UINT64_MAX);
  timeline_status.apart.assign(TimelineStatus::kMaxApart, UINT64_MAX);
  for (uint64_t i = 1; i <= History::kMaxTerms; ++i) {
    timeline_status.history.Add(raft::Term(i << 20),
                                {raft::Index(i << 34), raft::Index((i << 34) + UINT32_MAX)});
    timeline_status.history.marks[raft::Term(i << 20)] = 1;
  }
  timeline_status.listed.assign(100, {UINT64_MAX, UINT32_MAX, UINT64_MAX, true});
  hello.timeline_status =
      std::make_shared<const pintlepb::TimelineStatus>(ToProto(timeline_status));
  // The peer URLs need the rest. Without epochs, the limit is that of release 1.2.0.
  EXPECT_LT(EncodeHello(hello).size(), 4096U - 200);
  EpochChain& chain = timeline_status.epochs.chain;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs; ++i) {
    chain.Begin({.id = UINT64_MAX,
                 .reason = Epoch::Reason::kRestore,
                 .term = UINT64_MAX,
                 .start = {i << 54, static_cast<int64_t>(i << 54)},
                 .began = absl::FromUnixMillis(-1)});
    timeline_status.epochs.unconfirmed[raft::Term(UINT64_MAX - i % LogEpochs::kMaxUnconfirmed)] = 1;
  }
  hello.timeline_status =
      std::make_shared<const pintlepb::TimelineStatus>(ToProto(timeline_status));
  EXPECT_LT(EncodeHello(hello).size(), kLargestHelloBytes - 1000);

  const std::string bytes = EncodeTimelineStatus(RecoveredAlone());
  ASSERT_TRUE(DecodeTimelineStatus(bytes, timeline_status));
  EXPECT_EQ(EncodeTimelineStatus(timeline_status), bytes);
  EXPECT_EQ(Judge(timeline_status, Original(), {}), ForkDecision::kOwnYields);
}

}  // namespace
}  // namespace pintle::server::replica
