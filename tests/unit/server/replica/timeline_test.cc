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
#include "server/replica/timelines/meeting.h"
#include "server/replica/timelines/standing.h"
#include "server/replica/timelines/standing_file.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

using previous_release::History;
using testing::HasSubstr;

constexpr absl::Time kToday = absl::FromUnixSeconds(1'800'000'000);

// Member 2 of three, whose cluster has served for an hour.
Standing Original() {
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
Standing RecoveredAlone() {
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
  Standing recovered = RecoveredAlone();
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), recovered.lineage()).Text(), "50 writes");
  EXPECT_EQ(WritesOnlyIn(recovered.lineage(), Original().lineage()).Text(), "3 writes");
  // A leader that was cut off has kept entries that the others replaced.
  recovered.timeline.ancestors = {{.id = 7, .last_revision = 160, .unconfirmed = 20}};
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), recovered.lineage()).Text(), "up to 10 writes");
  EXPECT_EQ(WritesOnlyIn(Original().lineage(), {}).Text(), "up to 149 writes");
}

TEST(Judge, ALoneMemberYieldsOnlyToAMajorityThatNeverStopped) {
  const auto verdict = [](const Standing& own, const Standing& other) {
    return Judge(own, other, {});
  };
  EXPECT_EQ(verdict(RecoveredAlone(), Original()), Verdict::kOwnYields);
  EXPECT_EQ(verdict(Original(), RecoveredAlone()), Verdict::kOtherYields);
  EXPECT_EQ(Judge(RecoveredAlone(), Original(), {.stopped = {3}}), Verdict::kApart);

  Standing grown = RecoveredAlone();
  grown.is_alone = false;
  EXPECT_EQ(verdict(grown, Original()), Verdict::kApart);

  Standing other = Original();
  other.run = ServingRun{.length = absl::Seconds(10)};
  EXPECT_EQ(verdict(RecoveredAlone(), other), Verdict::kOtherYields);
  other = Original();
  other.in_step = false;  // in an election
  EXPECT_EQ(verdict(RecoveredAlone(), other), Verdict::kUndecided);
  other.run.reset();
  EXPECT_EQ(verdict(RecoveredAlone(), other), Verdict::kOtherYields);
  other.is_settled = false;  // it has just restarted
  EXPECT_EQ(verdict(RecoveredAlone(), other), Verdict::kUndecided);
}

TEST(Judge, NoCopyStopsAMajorityThatNeverStoppedWhateverItsClockSays) {
  for (const absl::Duration error : {-absl::Hours(100'000), absl::Hours(100'000)}) {
    Standing copy = RecoveredAlone();
    copy.timeline.began += error;
    EXPECT_EQ(Judge(Original(), copy, {.other_is_elsewhere = true}), Verdict::kApart);
    copy.is_alone = false;
    copy.voters = {1, 2, 3};  // a restore with the same flags
    EXPECT_EQ(Judge(Original(), copy, {}), Verdict::kApart);
    Standing electing = Original();
    electing.in_step = false;
    EXPECT_EQ(Judge(electing, copy, {}), Verdict::kUndecided);

    Standing sibling = Original();  // itself restored, after the copy's backup was taken
    sibling.timeline = {.id = 5, .kind = Timeline::Kind::kRestored, .began = kToday};
    sibling.age = absl::Hours(2);
    EXPECT_TRUE(IsNewer(copy, sibling));
    EXPECT_EQ(Judge(sibling, copy, {}), Verdict::kApart);
  }
}

TEST(Judge, TimelinesStayApartAfterARestart) {
  Standing restarted = Original();
  restarted.run.reset();
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {}), Verdict::kOwnYields);
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {.other_is_copy = true}), Verdict::kApart);
  restarted.apart = {9};
  EXPECT_EQ(Judge(restarted, RecoveredAlone(), {}), Verdict::kApart);
  EXPECT_EQ(Judge(RecoveredAlone(), restarted, {}), Verdict::kApart);
}

TEST(Judge, ACopyDoesNotStopALaterRecoveryOfItsCluster) {
  Standing copy = RecoveredAlone();
  copy.apart = {7};
  Standing survivor = RecoveredAlone();
  survivor.member.id = 2;
  survivor.voters = {2};
  survivor.timeline.id = 11;
  survivor.age = absl::Seconds(10);
  EXPECT_EQ(Judge(survivor, copy, {}), Verdict::kApart);
  EXPECT_EQ(Judge(copy, survivor, {}), Verdict::kApart);
  survivor.timeline.ancestors = {{.id = 9}, {.id = 7}};  // a member of the copy itself
  EXPECT_EQ(Judge(survivor, copy, {}), Verdict::kOwnYields);
}

TEST(Judge, AHistoryYieldsOnlyToAQuorumAndNotDuringAnElection) {
  Standing own = Original();
  EXPECT_EQ(Judge(own, Original(), {}), Verdict::kUndecided);
  own.in_step = false;
  EXPECT_EQ(Judge(own, Original(), {}), Verdict::kUndecided);
  own.run.reset();
  EXPECT_EQ(Judge(own, own, {}), Verdict::kUndecided);
  EXPECT_EQ(Judge(own, Original(), {}), Verdict::kOwnYields);
  EXPECT_EQ(Judge(Original(), own, {}), Verdict::kOtherYields);
  own = Original();
  own.voters = {1};  // rolled back to when it was alone
  EXPECT_EQ(Judge(own, Original(), {}), Verdict::kOwnYields);
  EXPECT_EQ(Judge(Original(), own, {}), Verdict::kOtherYields);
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
Standing WithEpochs(const std::vector<std::array<uint64_t, 3>>& epochs, Position end) {
  Standing standing = Original();
  EpochChain& chain = standing.epochs.chain;
  for (const auto& [id, term, first] : epochs) {
    chain.end.index = first - 1;
    chain.Begin({.id = id, .term = term, .start = {first, 1}});
  }
  chain.end = end;
  return standing;
}

TEST(HaveForked, GoesByEntriesAndNotByRevisions) {
  const Standing own = WithEpochs({{11, 1, 1}, {12, 2, 10}}, {20, 5});
  EXPECT_FALSE(HaveForked(own, WithEpochs({{11, 1, 1}}, {9, 1})));
  EXPECT_TRUE(HaveForked(own, WithEpochs({{11, 1, 1}}, {10, 1})));
  EXPECT_TRUE(HaveForked(own, WithEpochs({{11, 1, 1}, {13, 2, 10}}, {20, 5})));
  EXPECT_FALSE(HaveForked(own, WithEpochs({{11, 1, 1}, {12, 2, 10}}, {19, 6}))) << "it is corrupt";
}

TEST(HaveForked, FindsASecondUseOfATermThatIsNotCommitted) {
  const Standing leader = WithEpochs({{11, 1, 1}, {12, 2, 10}}, {20, 5});
  for (const uint64_t id : {12U, 13U}) {
    Standing sent = WithEpochs({{11, 1, 1}}, {9, 1});
    sent.epochs.unconfirmed[raft::Term(2)] = id;
    Standing follower;
    ASSERT_TRUE(DecodeStanding(EncodeStanding(sent), follower));
    EXPECT_EQ(HaveForked(leader, follower), id != 12);
    EXPECT_EQ(HaveForked(follower, leader), id != 12);
  }
}

TEST(AreIncomparable, UsesTheTermsOnlyIfASideHasNoEpochs) {
  std::vector<std::array<uint64_t, 3>> epochs;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs + 1; ++i) epochs.push_back({i, i, i});
  Standing ahead = WithEpochs(epochs, {500, 1});
  EXPECT_TRUE(AreIncomparable(WithEpochs({{1, 1, 1}}, {1, 1}), ahead));
  EXPECT_FALSE(AreIncomparable(WithEpochs({{1, 1, 1}, {2, 2, 2}}, {2, 1}), ahead));
  EXPECT_TRUE(HaveForked(WithEpochs({{1, 1, 1}}, {2, 1}), ahead)) << "entry 2 is of epoch 2 there";
  ahead.history = HistoryOfTerms({{70, 70, 70}, {129, 129, 500}});
  Standing before_rise = Original();
  EXPECT_FALSE(AreIncomparable(before_rise, ahead)) << "it has nothing to lose";
  before_rise.history = HistoryOfTerms({{1, 1, 1}});
  EXPECT_TRUE(AreIncomparable(before_rise, ahead));
  before_rise.history = HistoryOfTerms({{70, 70, 70}});
  EXPECT_FALSE(AreIncomparable(before_rise, ahead));
}

TEST(Judge, TheTwoSidesNeverContradictEachOther) {
  std::mt19937 random(1);
  const auto varied = [&random](Standing standing, uint64_t rival) {
    standing.in_step = random() % 2 == 0;
    standing.is_alone = random() % 2 == 0;
    standing.is_settled = random() % 2 == 0;
    if (random() % 2 == 0) standing.run.reset();
    standing.rival = rival;
    standing.round = random() % 3;
    return standing;
  };
  for (int i = 0; i < 10'000; ++i) {
    const Standing a = varied(Original(), 9);
    const Standing b = varied(RecoveredAlone(), 7);
    const Verdict of_a = Judge(a, b, {});
    const Verdict of_b = Judge(b, a, {});
    ASSERT_TRUE(of_a == Verdict::kUndecided || (of_a == Verdict::kApart) == (of_a == of_b));
    // Whichever side is left can serve.
    for (const auto& [verdict, own, other] : {std::tuple(of_a, a, b), std::tuple(of_b, b, a)})
      ASSERT_TRUE(verdict == Verdict::kUndecided || verdict == Verdict::kApart ||
                  (verdict == Verdict::kOwnYields ? other : own).in_step);
  }
}

TEST(Meeting, NamesBothWaysOutAndResumingOutranksTheWinner) {
  const Meeting meeting{Meeting::Outcome::kYielded, kToday, RecoveredAlone(), Original()};
  EXPECT_THAT(meeting.Text(), HasSubstr("of m1 has stopped, with 3 writes"));
  EXPECT_THAT(meeting.Text(), HasSubstr("of m2 keeps serving, with 50 writes"));
  EXPECT_THAT(meeting.Advice(), HasSubstr("which undoes the recovery, run `pintle member add`"));
  EXPECT_EQ(Judge(Resumed(meeting).own, Original(), {}), Verdict::kOtherYields);
  EXPECT_EQ(Judge(Original(), Resumed(meeting).own, {}), Verdict::kOwnYields);
}

TEST(Meeting, OffersNoResumeWithoutEnoughMembersForAQuorum) {
  Standing restored = RecoveredAlone();
  restored.voters = {1, 2, 3};
  const Meeting meeting{Meeting::Outcome::kYielded, kToday, Original(), restored};
  EXPECT_THAT(meeting.Advice(), HasSubstr("`pintle snapshot restore`"));
  EXPECT_TRUE(
      (Meeting{Meeting::Outcome::kYielded, kToday, Original(), RecoveredAlone()}.CanResume()));
}

TEST(Meeting, CountsNoMemberThatHasJoinedTheOtherSide) {
  Standing old = Original();
  old.listed = {{.id = 1, .address = 101}, {.id = 2, .address = 102}, {.id = 3, .address = 103}};
  Standing alone = RecoveredAlone();
  alone.listed = {old.listed.front()};
  Standing grown = alone;
  grown.voters.push_back(13);
  grown.listed.push_back({.id = 13, .address = 103});
  EXPECT_FALSE((Meeting{Meeting::Outcome::kYielded, kToday, old, grown}.CanResume()));

  Meeting before_join{Meeting::Outcome::kYielded, kToday, old, alone};
  before_join.NoteRunning(alone);
  EXPECT_TRUE(before_join.CanResume());
  before_join.NoteRunning(grown);
  EXPECT_FALSE(before_join.CanResume());

  // The older side lists address 103 in any case, so only a new ID there means a join.
  Meeting newer_stopped{Meeting::Outcome::kYielded, kToday, grown, old};
  newer_stopped.NoteRunning(old);
  EXPECT_TRUE(newer_stopped.CanResume());
  old.listed.back().id = 23;
  newer_stopped.NoteRunning(old);
  EXPECT_FALSE(newer_stopped.CanResume());
}

TEST(AreRelated, ARestoreWithAnotherTokenIsAClusterOfItsOwn) {
  Standing restored = RecoveredAlone();
  restored.cluster_id = 8;
  restored.timeline.former_cluster = 7;
  EXPECT_TRUE(AreRelated(restored, Original()) && AreRelated(Original(), restored));
  restored.member.id = 11;
  EXPECT_FALSE(AreRelated(restored, Original()) || AreRelated(Original(), restored));
}

TEST(AreRelated, ATokenThatAJoinedMemberLacksIsNotNew) {
  Standing restored = RecoveredAlone();
  restored.cluster_id = 8;
  restored.timeline.former_cluster = 7;
  restored.member.id = 11;
  restored.listed = {{.id = 11, .address = 101, .is_founder = true}};
  restored.token = 1234;
  Standing joined = Original();
  joined.listed = {{.id = 1, .address = 101}, {.id = 2, .address = 102}};
  joined.token = kDefaultToken;
  EXPECT_TRUE(AreRelated(restored, joined));
  joined.listed.front().is_founder = true;  // so the cluster does have the default token
  EXPECT_FALSE(AreRelated(restored, joined));
}

TEST(StandingFile, SavesTheLastCommitButNotEachOneOfALightLoad) {
  struct SteppedClock final : Clock {
    absl::Time Now() const override { return now; }
    absl::Time now = kToday;
  } clock;
  storage::MemoryFileSystem disk;
  for (const char* folder : {"/data", "/data/member"}) ASSERT_TRUE(disk.MakeFolder(folder).ok());
  StoreMailbox mailbox;
  StandingFile file(disk, "/data", clock, mailbox);
  Standing standing = Original();
  int saves = 0;
  const auto commit_and_wait = [&](int seconds) {
    standing.history.Add(raft::Term(1), {raft::Index(1), standing.history.last().index + 1});
    for (int tick = 0; tick < 10 * seconds; ++tick) {
      clock.now += absl::Milliseconds(100);
      file.Update(standing);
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
  EXPECT_EQ(file.Load().history.last(), standing.history.last());
}

TEST(StandingFile, TakesTheDatasAgeFromTheWallClockOnlyAcrossAReboot) {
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
  StandingFile file(disk, "/data", clock, mailbox);
  Standing standing = Original();
  standing.data_age = absl::Minutes(1);
  file.Update(standing);
  for (const StoreMailbox::WakeUp& wake_up : mailbox.queue().TakeAll()) wake_up.write();
  clock.now += absl::Minutes(2);
  clock.wall += absl::Minutes(60);
  EXPECT_EQ(file.Load().data_age, absl::Minutes(3));
  clock.boot = "second";
  EXPECT_EQ(file.Load().data_age, absl::Minutes(61));
  clock.wall = absl::UnixEpoch();
  EXPECT_EQ(file.Load().data_age, std::nullopt);
}

TEST(Standing, FitsIntoAHandshakeAndSurvivesIt) {
  Hello hello;
  Standing standing = RecoveredAlone();
  standing.member.name.assign(10'000, 'n');
  standing.timeline.ancestors.assign(100, {UINT64_MAX, INT64_MAX / 4, INT64_MAX / 4, 1000});
  standing.timeline.dropped.assign(100, Original().member);
  standing.voters.assign(100, UINT64_MAX);
  standing.apart.assign(Standing::kMaxApart, UINT64_MAX);
  for (uint64_t i = 1; i <= History::kMaxTerms; ++i) {
    standing.history.Add(raft::Term(i << 20),
                         {raft::Index(i << 34), raft::Index((i << 34) + UINT32_MAX)});
    standing.history.marks[raft::Term(i << 20)] = 1;
  }
  standing.listed.assign(100, {UINT64_MAX, UINT32_MAX, UINT64_MAX, true});
  hello.standing = std::make_shared<const pintlepb::Standing>(ToProto(standing));
  // The peer URLs need the rest. Without epochs, the limit is that of release 1.2.0.
  EXPECT_LT(EncodeHello(hello).size(), 4096U - 200);
  EpochChain& chain = standing.epochs.chain;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs; ++i) {
    chain.Begin({.id = UINT64_MAX,
                 .reason = Epoch::Reason::kRestore,
                 .term = UINT64_MAX,
                 .start = {i << 54, static_cast<int64_t>(i << 54)},
                 .began = absl::FromUnixMillis(-1)});
    standing.epochs.unconfirmed[raft::Term(UINT64_MAX - i % LogEpochs::kMaxUnconfirmed)] = 1;
  }
  hello.standing = std::make_shared<const pintlepb::Standing>(ToProto(standing));
  EXPECT_LT(EncodeHello(hello).size(), kLargestHelloBytes - 1000);

  const std::string bytes = EncodeStanding(RecoveredAlone());
  ASSERT_TRUE(DecodeStanding(bytes, standing));
  EXPECT_EQ(EncodeStanding(standing), bytes);
  EXPECT_EQ(Judge(standing, Original(), {}), Verdict::kOwnYields);
}

}  // namespace
}  // namespace pintle::server::replica
