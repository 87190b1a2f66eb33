#include "server/replica/membership/timeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "proto/pintle/peer.pb.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/timelines/comparison.h"
#include "server/replica/timelines/fork.h"
#include "server/replica/timelines/fork_rules.h"
#include "server/replica/timelines/timeline_state.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/replica/timelines/timeline_status_codec.h"
#include "server/replica/timelines/timeline_status_file.h"
#include "tests/unit/server/replica/fork_sides.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

using testing::HasSubstr;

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

// Each is an epoch's ID, its term and its first index.
TimelineStatus WithEpochs(const std::vector<std::array<uint64_t, 3>>& epochs, Position end) {
  TimelineStatus status = Original();
  EpochChain& chain = status.epochs.chain;
  for (const auto& [id, term, first] : epochs) {
    chain.end.index = first - 1;
    chain.Begin({.id = id, .term = term, .start = {first, 1}});
  }
  chain.end = end;
  return status;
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

TEST(AreIncomparable, HoldsIfOneSideHasForgottenTheOthersEpochs) {
  std::vector<std::array<uint64_t, 3>> epochs;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs + 1; ++i) epochs.push_back({i, i, i});
  TimelineStatus ahead = WithEpochs(epochs, {500, 1});
  EXPECT_TRUE(AreIncomparable(WithEpochs({{1, 1, 1}}, {1, 1}), ahead));
  EXPECT_FALSE(AreIncomparable(WithEpochs({{1, 1, 1}, {2, 2, 2}}, {2, 1}), ahead));
  EXPECT_TRUE(HaveForked(WithEpochs({{1, 1, 1}}, {2, 1}), ahead)) << "entry 2 is of epoch 2 there";
}

TEST(AreIncomparable, HoldsWithoutEpochsAlthoughNoForkIsShown) {
  const TimelineStatus with_epochs = WithEpochs({{11, 1, 1}}, {9, 1});
  for (const TimelineStatus& other : {with_epochs, Original()}) {
    EXPECT_TRUE(AreIncomparable(Original(), other) && AreIncomparable(other, Original()));
    EXPECT_FALSE(HaveForked(Original(), other) || HaveForked(other, Original()));
  }
}

TEST(WritesOnlyIn, TakesNoRevisionForACountWithoutEpochs) {
  const TimelineStatus with_epochs = WithEpochs({{11, 1, 1}}, {9, 6});
  EXPECT_EQ(WritesOnlyIn(Original(), with_epochs).Text(), "an unknown number of writes");
  EXPECT_EQ(WritesOnlyIn(with_epochs, Original()).Text(), "an unknown number of writes");
}

TEST(QuorumRecord, KeepsARunThroughAPauseOrAPeerButNotThroughAnOutage) {
  QuorumRecord record;
  EXPECT_FALSE(record.RunAt(kToday));
  record.LearnFrom({.length = absl::Hours(1)}, kToday);
  const absl::Time later = kToday + ServingRun::kMaxPause;
  record.NoteInStep(later);
  EXPECT_EQ(record.RunAt(later).value().length, absl::Hours(1) + ServingRun::kMaxPause);
  const absl::Time after_outage = later + ServingRun::kMaxPause + absl::Seconds(1);
  EXPECT_FALSE(record.RunAt(after_outage));
  record.NoteInStep(after_outage);
  EXPECT_EQ(record.RunAt(after_outage).value().length, absl::ZeroDuration());
}

TEST(KnownForks, PassesTheRivalsRaisedTermAlthoughItsStatusIsOutdated) {
  const Fork yielded{Fork::Outcome::kYielded, kToday, RecoveredAlone(), Original()};
  KnownForks of_rival;
  of_rival.Record({Fork::Outcome::kKeptServing, kToday, Original(), RecoveredAlone()});
  const raft::Term raised = of_rival.TermAboveRival(raft::Term(2));
  KnownForks of_resumed;
  of_resumed.Record(Resumed(yielded));
  for (int member = 0; member < 2; ++member) {
    const Fork saved =
        of_resumed.Record({Fork::Outcome::kKeptServing, kToday, Resumed(yielded).own, Original()});
    EXPECT_GT(of_resumed.TermAboveRival(raised), raised);
    KnownForks after_restart;
    after_restart.Record(saved);
    EXPECT_GT(after_restart.TermAboveRival(raised), raised);
  }
}

TEST(OwnTimeline, KeepsWhatWasSavedOnlyForTheSameTimeline) {
  TimelineStatus saved = RecoveredAlone();
  saved.apart = {7};
  for (const uint64_t id : {9U, 11U}) {
    OwnTimeline timeline(0, kToday);
    timeline.Load(saved, kToday);
    timeline.Identify(id, kToday);
    TimelineStatus status;
    timeline.Describe(kToday, status);
    EXPECT_EQ(status.age, id == 9 ? saved.age : absl::ZeroDuration());
    EXPECT_EQ(status.apart.empty(), id != 9);
  }
}

TEST(Fork, NamesBothWaysOutAndResumingOutranksTheWinner) {
  Fork fork{Fork::Outcome::kYielded, kToday, RecoveredAlone(),
            WithEpochs({{11, 1, 1}}, {160, 150})};
  EpochChain& recovered = fork.own.epochs.chain;
  recovered = fork.other.epochs.chain.Until(1, {110, 100});
  recovered.Begin({.id = 9, .reason = Epoch::Reason::kRecovery, .term = 2, .start = {112, 5000}});
  recovered.end = {115, 5003};
  EXPECT_THAT(fork.Text(), HasSubstr("of m1 has stopped, with 3 writes"));
  EXPECT_THAT(fork.Text(), HasSubstr("of m2 keeps serving, with 50 writes"));
  EXPECT_THAT(fork.Advice(), HasSubstr("which undoes the recovery, run `pintle member add`"));
  EXPECT_EQ(DecideFork(Resumed(fork).own, Original(), {}), ForkDecision::kOtherYields);
  EXPECT_EQ(DecideFork(Original(), Resumed(fork).own, {}), ForkDecision::kOwnYields);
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
  TimelineStatus status = WithEpochs({{11, 1, 1}}, {1, 1});
  int saves = 0;
  const auto commit_and_wait = [&](int seconds) {
    ++status.epochs.chain.end.index;
    for (int tick = 0; tick < 10 * seconds; ++tick) {
      clock.now += absl::Milliseconds(100);
      file.Update(status);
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
  EXPECT_EQ(file.Load().epochs.last(), status.epochs.last());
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
  TimelineStatus status = Original();
  status.data_age = absl::Minutes(1);
  file.Update(status);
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
  TimelineStatus status = RecoveredAlone();
  status.member.name.assign(10'000, 'n');
  status.timeline.ancestors.assign(100, {UINT64_MAX, INT64_MAX / 4, INT64_MAX / 4, 1000});
  status.timeline.dropped.assign(100, Original().member);
  status.voters.assign(100, UINT64_MAX);
  status.apart.assign(TimelineStatus::kMaxApart, UINT64_MAX);
  status.listed.assign(100, {UINT64_MAX, UINT32_MAX, UINT64_MAX, true});
  EpochChain& chain = status.epochs.chain;
  for (uint64_t i = 1; i <= EpochChain::kMaxEpochs; ++i) {
    chain.Begin({.id = UINT64_MAX,
                 .reason = Epoch::Reason::kRestore,
                 .term = UINT64_MAX,
                 .start = {i << 54, static_cast<int64_t>(i << 54)},
                 .began = absl::FromUnixMillis(-1)});
    status.epochs.unconfirmed[raft::Term(UINT64_MAX - i % LogEpochs::kMaxUnconfirmed)] = 1;
  }
  hello.timeline_status = std::make_shared<const pintlepb::TimelineStatus>(ToProto(status));
  EXPECT_LT(EncodeHello(hello).size(), kLargestHelloBytes - 1000);

  const std::string bytes = EncodeTimelineStatus(RecoveredAlone());
  ASSERT_TRUE(DecodeTimelineStatus(bytes, status));
  EXPECT_EQ(EncodeTimelineStatus(status), bytes);
  EXPECT_EQ(DecideFork(status, Original(), {}), ForkDecision::kOwnYields);
}

}  // namespace
}  // namespace pintle::server::replica
