// Who is odd, when that is nobody, and what the members tell each other.
#include "server/replica/integrity/integrity.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/integrity/abstention.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

using Kind = HashVotes::Verdict::Kind;

constexpr raft::MemberId kOne{1};
constexpr raft::MemberId kTwo{2};
constexpr raft::MemberId kThree{3};
const std::vector<raft::MemberId> kVoters{kOne, kTwo, kThree};

Checkpoint HashAt(uint64_t index, uint64_t hash, Checkpoint::Kind kind = Checkpoint::Kind::kChain) {
  return {kind, raft::Index(index), hash};
}

Checkpoint ContentAt(uint64_t index, uint64_t hash) {
  return HashAt(index, hash, Checkpoint::Kind::kContent);
}

TEST(HashVotesTest, AMajorityDecides) {
  HashVotes votes;
  votes.Note(kOne, HashAt(1024, 7));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing);
  votes.Note(kTwo, HashAt(1024, 8));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing) << "one against one";
  votes.Note(kThree, HashAt(1024, 8));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kOdd);
  EXPECT_EQ(votes.Look(kOne, kVoters).own, HashAt(1024, 7));
  EXPECT_EQ(votes.Look(kTwo, kVoters).kind, Kind::kNothing);
  votes.Forget(kOne);
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing);
  votes.Note(kOne, HashAt(1024, 8));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing);
}

TEST(HashVotesTest, OnlyTheSameIsCompared) {
  HashVotes votes;
  votes.Note(kOne, HashAt(1024, 7));
  votes.Note(kTwo, HashAt(2048, 8));
  votes.Note(kThree, HashAt(2048, 8));
  votes.Note(kTwo, HashAt(1024, 8, Checkpoint::Kind::kContent));
  votes.Note(kThree, HashAt(1024, 8, Checkpoint::Kind::kContent));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing);
}

TEST(HashVotesTest, ALearnerIsJudgedAndDoesNotJudge) {
  constexpr raft::MemberId kLearner{9};
  HashVotes votes;
  votes.Note(kLearner, HashAt(1024, 7));
  votes.Note(kOne, HashAt(1024, 8));
  votes.Note(kTwo, HashAt(1024, 8));
  EXPECT_EQ(votes.Look(kLearner, kVoters).kind, Kind::kOdd);
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing);
}

TEST(HashVotesTest, WhenAllHaveSpokenAndNoMajorityAgreesThatIsASplit) {
  HashVotes votes;
  votes.Note(kOne, HashAt(1024, 7));
  votes.Note(kTwo, HashAt(1024, 8));
  votes.Note(kThree, HashAt(1024, 9));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kSplit);
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing) << "said once";
  HashVotes two;
  two.Note(kOne, HashAt(1024, 7));
  two.Note(kTwo, HashAt(1024, 8));
  EXPECT_EQ(two.Look(kOne, {kOne, kTwo}).kind, Kind::kSplit);
}

TEST(HashVotesTest, ADifferenceThatStaysOpenIsASplit) {
  HashVotes votes;
  votes.Note(kOne, HashAt(1024, 7));
  votes.Note(kTwo, HashAt(1024, 8));
  for (int i = 0; i < HashVotes::kMostLooks; ++i)
    ASSERT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing) << i;
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, Kind::kSplit);
}

TEST(HashVotesTest, KeepsTheNewest) {
  HashVotes votes;
  for (uint64_t i = 1; i <= 100; ++i) votes.Note(kOne, HashAt(i, i));
  constexpr auto kChain = Checkpoint::Kind::kChain;
  EXPECT_EQ(votes.Newest(kOne, kChain, 1000).size(), HashVotes::kMaxPerKind);
  EXPECT_EQ(votes.Newest(kOne, kChain, 2),
            (std::vector<Checkpoint>{HashAt(99, 99), HashAt(100, 100)}));
  EXPECT_TRUE(votes.Newest(kTwo, kChain, 2).empty());
}

TEST(HashVotesTest, AConfirmedHashIsNotDisputedWhenAWitnessLeaves) {
  HashVotes votes;
  votes.Note(kOne, ContentAt(5, 7));
  votes.Note(kTwo, ContentAt(5, 7));
  votes.Note(kThree, ContentAt(5, 8));
  EXPECT_TRUE(votes.Look(kOne, kVoters).compared_content);
  const HashVotes::Verdict later = votes.Look(kOne, {kOne, kThree});
  EXPECT_EQ(later.kind, Kind::kNothing);
  EXPECT_FALSE(later.compared_content);
}

TEST(HashVotesTest, AConfirmedHashSettlesOlderDifferences) {
  HashVotes votes;
  votes.Note(kOne, ContentAt(5, 7));
  votes.Note(kTwo, ContentAt(5, 8));
  votes.Note(kOne, ContentAt(6, 9));
  votes.Note(kThree, ContentAt(6, 9));
  for (int i = 0; i < 2 * HashVotes::kMostLooks; ++i)
    ASSERT_EQ(votes.Look(kOne, kVoters).kind, Kind::kNothing) << i;
}

TEST(ContentCheckTest, ARunningCheckIsNotRestarted) {
  kv::MemoryBackend backend;
  const auto store = *kv::Store::Open(backend, {});
  ContentCheck check;
  std::optional<Checkpoint> result;
  for (uint64_t index = 1; index < 10 && !result; ++index) {
    check.Begin(store->NewSnapshot(), raft::Index(index));
    EXPECT_EQ(check.progress(), (ContentCheck::Progress{raft::Index(1), index - 1}));
    result = *check.Step();
  }
  EXPECT_EQ(result.value_or(Checkpoint()).index, raft::Index(1));
  EXPECT_EQ(check.progress(), std::nullopt);
}

struct MemberReport {
  raft::MemberId from;
  bool short_of_room = false;
  bool keeps_alarm = false;
  std::vector<Checkpoint> checkpoints{};
};

pintlepb::MemberStatus StatusOf(const MemberReport& report) {
  pintlepb::MemberStatus status;
  status.set_member(report.from.value());
  status.set_disk_is_full(report.short_of_room);
  status.set_keeps_alarm(report.keeps_alarm);
  for (const Checkpoint& each : report.checkpoints) {
    const bool is_chain = each.kind == Checkpoint::Kind::kChain;
    auto& hash = *(is_chain ? status.add_chain_hashes() : status.add_content_hashes());
    hash.set_index(each.index.value());
    hash.set_hash(each.hash);
  }
  return status;
}

pintlepb::CheckNotice NoticeOf(raft::MemberId from, uint64_t index) {
  pintlepb::CheckNotice notice;
  notice.set_member(from.value());
  notice.set_index(index);
  return notice;
}

class IntegrityTest : public ::testing::Test, public Integrity::Host {
 protected:
  // Seconds go by; the others say what they say all the time.
  void Pass(int seconds, bool is_leader = true) {
    for (int i = 0; i < seconds * 10; ++i) {
      now_ += absl::Milliseconds(100);
      for (const MemberReport& other : others_) integrity_.Heard(StatusOf(other));
      for (const pintlepb::CheckNotice& notice : notices_) integrity_.Heard(notice);
      if (progress_ && !is_stalled_) ++progress_->steps;
      integrity_.Tick(now_, is_leader);
    }
  }

  absl::Time now_ = absl::UnixEpoch();
  std::vector<MemberReport> others_;
  std::vector<pintlepb::CheckNotice> notices_;
  std::optional<ContentCheck::Progress> progress_;
  bool is_stalled_ = false;
  int comparisons_ = 0;
  bool short_of_room_ = false;
  bool keeps_alarm_ = false;
  std::vector<pintlepb::PeerRequest> sent_;
  std::vector<kv::Alarm> alarms_;
  bool raised_is_lost_ = false;
  bool disarmed_at_once_ = false;
  int raised_ = 0;
  std::string distrusted_;
  int checks_ = 0;
  PeerSpace peer_space_;
  Integrity integrity_{kOne, absl::Seconds(30), peer_space_, *this};

  std::vector<raft::MemberId> Voters() const override { return kVoters; }
  bool AvoidsLeadership() const override { return false; }
  std::vector<kv::Alarm> Alarms() const override { return alarms_; }
  bool DiskIsFull() const override { return short_of_room_; }
  bool QuotaKeepsAlarm() const override { return keeps_alarm_; }
  void AddMemoryLimits(pintlepb::MemberStatus&) override {}
  void NoteMemoryLimits(const pintlepb::MemberStatus&) override {}
  void Broadcast(const pintlepb::PeerRequest& request) override { sent_.push_back(request); }
  void ReportCorruption(const absl::Status& why) override {
    distrusted_ = std::string(why.message());
    integrity_.ContentReplaced();
  }
  void Raise(const kv::Alarm& alarm) override {
    if (raised_is_lost_) return;
    if (std::find(alarms_.begin(), alarms_.end(), alarm) == alarms_.end()) alarms_.push_back(alarm);
    integrity_.Raised(alarm);
    if (disarmed_at_once_) alarms_.clear();
    ++raised_;
  }
  void Clear(const kv::Alarm& alarm) override { std::erase(alarms_, alarm); }
  void ProposeCheck() override { ++checks_; }
  std::optional<ContentCheck::Progress> CheckProgress() const override { return progress_; }
  void ContentCompared() override { ++comparisons_; }
};

TEST_F(IntegrityTest, ReportsOnceASecond) {
  integrity_.Reached(HashAt(1024, 7));
  Pass(5);
  ASSERT_EQ(sent_.size(), 5u);
  EXPECT_EQ(sent_.back().status().SerializeAsString(),
            StatusOf({.from = kOne, .checkpoints = {HashAt(1024, 7)}}).SerializeAsString());
}

TEST_F(IntegrityTest, TheOddOneDoesNotTrustItself) {
  integrity_.Reached(HashAt(1024, 7));
  others_ = {{.from = kTwo, .checkpoints = {HashAt(1024, 8)}},
             {.from = kThree, .checkpoints = {HashAt(1024, 8)}}};
  Pass(2, /*is_leader=*/false);
  EXPECT_EQ(distrusted_, "the hash chain at entry 1024 does not match the other members");
  EXPECT_TRUE(alarms_.empty());
}

TEST_F(IntegrityTest, ALostCheckThatIsReplayedCausesNoSecondRebuild) {
  integrity_.Reached(ContentAt(10, 7));
  others_ = {{.from = kTwo, .checkpoints = {ContentAt(10, 8)}},
             {.from = kThree, .checkpoints = {ContentAt(10, 8)}}};
  Pass(2);
  EXPECT_NE(std::exchange(distrusted_, ""), "");
  integrity_.Reached(ContentAt(10, 7));
  Pass(5);
  EXPECT_EQ(distrusted_, "");
}

TEST_F(IntegrityTest, StrangersDoNotVote) {
  integrity_.Reached(HashAt(1024, 7));
  others_ = {{.from = raft::MemberId(8), .checkpoints = {HashAt(1024, 8)}},
             {.from = raft::MemberId(9), .checkpoints = {HashAt(1024, 8)}}};
  Pass(3);
  EXPECT_EQ(distrusted_, "");
}

TEST_F(IntegrityTest, WithoutAMajorityTheAlarmIsRaisedOnceSomebodyLeads) {
  integrity_.Reached(HashAt(1024, 7, Checkpoint::Kind::kContent));
  others_ = {{.from = kTwo, .checkpoints = {HashAt(1024, 8, Checkpoint::Kind::kContent)}},
             {.from = kThree, .checkpoints = {HashAt(1024, 9, Checkpoint::Kind::kContent)}}};
  Pass(5, /*is_leader=*/false);
  EXPECT_TRUE(alarms_.empty());
  Pass(2);
  const kv::Alarm corrupt{.member_id = 0, .type = kv::AlarmType::kCorrupt};
  EXPECT_EQ(alarms_, std::vector<kv::Alarm>{corrupt});
  EXPECT_EQ(distrusted_, "") << "nobody is wiped";
  alarms_.clear();
  Pass(5);
  EXPECT_TRUE(alarms_.empty()) << "what an operator has disarmed stays so";
}

class IntegritySplitTest : public IntegrityTest {
 protected:
  void SetUp() override { DisagreeAt(1024); }

  void DisagreeAt(uint64_t index) {
    integrity_.Reached(HashAt(index, 7));
    others_ = {{.from = kTwo, .checkpoints = {HashAt(index, 8)}},
               {.from = kThree, .checkpoints = {HashAt(index, 9)}}};
  }
};

TEST_F(IntegritySplitTest, WhoDisarmsWithinTheSecondIsBelieved) {
  disarmed_at_once_ = true;
  Pass(10);
  EXPECT_EQ(raised_, 1);
}

TEST_F(IntegritySplitTest, AnAlarmThatWasLostIsRaisedAgain) {
  raised_is_lost_ = true;
  Pass(5);
  raised_is_lost_ = false;
  Pass(2);
  EXPECT_EQ(alarms_.size(), 1u);
}

TEST_F(IntegritySplitTest, WhatIsSeenBesideTheAlarmIsPartOfIt) {
  Pass(2);
  DisagreeAt(2048);
  Pass(2);
  alarms_.clear();
  Pass(5);
  EXPECT_EQ(raised_, 1);
}

TEST_F(IntegrityTest, FullDisksRaiseTheAlarmOnlyWithoutAQuorumThatHasSpace) {
  others_ = {{.from = kTwo}, {.from = kThree, .short_of_room = true}};
  Pass(7);
  EXPECT_TRUE(alarms_.empty());
  EXPECT_TRUE(peer_space_.IsFull(kThree));
  others_[0].short_of_room = true;
  Pass(2);
  EXPECT_EQ(alarms_.size(), 2u);
  others_[0].short_of_room = false;
  Pass(5);
  EXPECT_TRUE(alarms_.empty());
}

TEST_F(IntegrityTest, AFullDiskIsToldAndActedUponAtOnce) {
  others_ = {{.from = kTwo}, {.from = kThree}};
  Pass(7);
  sent_.clear();
  short_of_room_ = true;
  now_ += absl::Milliseconds(100);
  integrity_.Tick(now_, true);
  EXPECT_EQ(sent_.size(), 1u);
  EXPECT_TRUE(peer_space_.QuorumHasSpace(kVoters, /*without=*/kOne));
  now_ += absl::Milliseconds(100);
  integrity_.Heard(StatusOf({.from = kThree, .short_of_room = true}));
  integrity_.Tick(now_, true);
  EXPECT_FALSE(peer_space_.QuorumHasSpace(kVoters, /*without=*/kOne));
  EXPECT_EQ(alarms_.size(), 2u);
}

TEST_F(IntegrityTest, ANewLeaderClearsNothingBeforeItHasHeardEverybody) {
  alarms_ = {{.member_id = 3, .type = kv::AlarmType::kNoSpace, .automatic = true}};
  Pass(4);
  EXPECT_EQ(alarms_.size(), 1u);
  Pass(3);
  EXPECT_TRUE(alarms_.empty());
}

TEST_F(IntegrityTest, AnAlarmForTheQuotaStaysUntilItsMemberIsCalm) {
  others_ = {{.from = kTwo, .keeps_alarm = true}, {.from = kThree}};
  Pass(7);
  EXPECT_TRUE(alarms_.empty()) << "it is the member's to raise it";
  const kv::Alarm quota{.member_id = 2, .type = kv::AlarmType::kNoSpace, .automatic = true};
  alarms_ = {quota};
  Pass(20);
  EXPECT_EQ(alarms_, std::vector<kv::Alarm>{quota});
  alarms_.clear();
  Pass(2);
  EXPECT_TRUE(alarms_.empty()) << "disarmed is disarmed";
  alarms_ = {quota};
  others_[0].keeps_alarm = false;
  Pass(2);
  EXPECT_EQ(alarms_.size(), 1u) << "its member may not have said yet why";
  Pass(3);
  EXPECT_TRUE(alarms_.empty());
  keeps_alarm_ = true;
  alarms_ = {{.member_id = 1, .type = kv::AlarmType::kNoSpace, .automatic = true}};
  Pass(20);
  EXPECT_EQ(alarms_.size(), 1u);
}

TEST_F(IntegrityTest, WhoIsSilentIsNotWaitedFor) {
  others_ = {{.from = kThree, .short_of_room = true}};
  Pass(7);
  EXPECT_EQ(alarms_.size(), 1u);
  others_.clear();
  Pass(3);
  EXPECT_EQ(alarms_.size(), 1u);
  Pass(5);
  EXPECT_TRUE(alarms_.empty());
}

TEST_F(IntegrityTest, AnOperatorsAlarmStays) {
  alarms_ = {{.member_id = 3, .type = kv::AlarmType::kNoSpace}};
  Pass(20);
  EXPECT_EQ(alarms_.size(), 1u);
}

TEST_F(IntegrityTest, ASnapshotIsFollowedByACheckUnlessThereWasOneLately) {
  Pass(1);
  integrity_.SnapshotSent();
  Pass(2);
  EXPECT_EQ(checks_, 1);
  integrity_.SnapshotSent();
  Pass(2);
  EXPECT_EQ(checks_, 1);
}

// What it got from the leader would make two of what the leader has.
TEST(Abstention, CoversTheNextCheckAndItsRepetitionsAcrossRestarts) {
  storage::MemoryFileSystem files;
  files.Plant("/data/member/lock", "");
  const auto start = [&](uint64_t last) { return Abstention(files, "/data", raft::Index(last)); };
  Abstention first = start(0);
  EXPECT_TRUE(first.MayVoteIn(raft::Index(5)));
  first.Begin(raft::Index(10));
  EXPECT_FALSE(first.MayVoteIn(raft::Index(8))) << "began before the copy";
  EXPECT_FALSE(start(12).MayVoteIn(raft::Index(8))) << "replayed";
  Abstention later = start(12);
  EXPECT_FALSE(later.MayVoteIn(raft::Index(20)));
  EXPECT_TRUE(later.MayVoteIn(raft::Index(30)));
  EXPECT_FALSE(start(35).MayVoteIn(raft::Index(20))) << "replayed";
  EXPECT_TRUE(start(35).MayVoteIn(raft::Index(30)));
}

TEST(Abstention, IsSavedOnceThereIsSpace) {
  storage::MemoryFileSystem files;
  files.Plant("/data/member/lock", "");
  Abstention abstention(files, "/data", raft::Index{});
  files.SetRoom(0);
  abstention.Begin(raft::Index(10));
  files.SetRoom(100);
  abstention.Retry();
  files.Crash();
  EXPECT_FALSE(Abstention(files, "/data", raft::Index(10)).MayVoteIn(raft::Index(20)));
}

TEST(HashVotesTest, WhoAbstainsHasSpokenAndIsNoVote) {
  HashVotes votes;
  votes.Note(kOne, HashAt(1024, 7));
  votes.Note(kTwo, HashAt(1024, 8));
  votes.Note(kThree, HashAt(1024, Checkpoint::kNoWitness));
  EXPECT_EQ(votes.Look(kOne, kVoters).kind, HashVotes::Verdict::Kind::kSplit);
  HashVotes of_three;
  of_three.Note(kThree, HashAt(1024, Checkpoint::kNoWitness));
  of_three.Note(kOne, HashAt(1024, 7));
  of_three.Note(kTwo, HashAt(1024, 7));
  EXPECT_EQ(of_three.Look(kThree, kVoters).kind, HashVotes::Verdict::Kind::kNothing);
}

TEST_F(IntegrityTest, NobodyThrowsItsStoreAwayWhileTheAlarmIsThere) {
  alarms_ = {{.member_id = 0, .type = kv::AlarmType::kCorrupt}};
  integrity_.Reached(HashAt(1000, 7, Checkpoint::Kind::kContent));
  others_ = {{.from = kTwo, .checkpoints = {HashAt(1000, 8, Checkpoint::Kind::kContent)}},
             {.from = kThree, .checkpoints = {HashAt(1000, 8, Checkpoint::Kind::kContent)}}};
  Pass(5, /*is_leader=*/false);
  EXPECT_EQ(distrusted_, "");
  alarms_.clear();
  Pass(2, /*is_leader=*/false);
  EXPECT_NE(distrusted_, "");
}

TEST_F(IntegrityTest, OnlyTheLeaderHasTheContentChecked) {
  Pass(100, /*is_leader=*/false);
  EXPECT_EQ(checks_, 0);
  Pass(2);
  EXPECT_EQ(checks_, 1) << "it was time long ago";
  Pass(12);
  EXPECT_EQ(checks_, 1);
  Pass(20);
  EXPECT_EQ(checks_, 2);
}

TEST_F(IntegrityTest, AContentHashIsComparedHoweverManyEntriesPass) {
  uint64_t index = 0;
  const auto apply_many = [&] {
    for (size_t i = 0; i < 2 * HashVotes::kMaxPerKind; ++i) {
      const Checkpoint chain = HashAt(index += kCheckpointEvery, 1);
      integrity_.Reached(chain);
      for (const raft::MemberId from : {kTwo, kThree})
        integrity_.Heard(StatusOf({.from = from, .checkpoints = {chain}}));
    }
    Pass(1);
  };
  integrity_.Heard(StatusOf({.from = kTwo, .checkpoints = {ContentAt(5, 8)}}));
  apply_many();
  integrity_.Reached(ContentAt(5, 7));
  apply_many();
  const pintlepb::MemberStatus status = sent_.back().status();
  ASSERT_EQ(status.content_hashes_size(), 1);
  EXPECT_EQ(status.content_hashes(0).hash(), 7u);
  ASSERT_EQ(status.chain_hashes_size(), 13) << "a status has room for 14 hashes";
  EXPECT_EQ(status.chain_hashes(12).index(), index);
  EXPECT_EQ(comparisons_, 0);
  integrity_.Heard(StatusOf({.from = kThree, .checkpoints = {ContentAt(5, 8)}}));
  apply_many();
  EXPECT_EQ(distrusted_, "the store content at entry 5 does not match the other members");
  EXPECT_EQ(comparisons_, 1);
}

TEST_F(IntegrityTest, NoCheckIsProposedWhileAMemberRunsOne) {
  progress_ = ContentCheck::Progress{.index = raft::Index(5)};
  Pass(1000);
  EXPECT_EQ(sent_.back().check_notice().SerializeAsString(), NoticeOf(kOne, 5).SerializeAsString());
  progress_.reset();
  notices_ = {NoticeOf(kTwo, 5)};
  Pass(1000);
  EXPECT_EQ(checks_, 0);
  notices_.clear();
  others_ = {{.from = kTwo, .checkpoints = {ContentAt(5, 7)}}};
  Pass(1);
  EXPECT_EQ(checks_, 1);
}

TEST_F(IntegrityTest, ASilentMemberOrAStalledCheckHoldsNoCheckUp) {
  notices_ = {NoticeOf(kTwo, 5)};
  Pass(100);
  notices_.clear();
  Pass(7);
  EXPECT_EQ(checks_, 1);
  progress_ = ContentCheck::Progress{.index = raft::Index(6)};
  is_stalled_ = true;
  Pass(static_cast<int>(absl::ToInt64Seconds(Integrity::kStalledAfter)) + 2);
  EXPECT_EQ(checks_, 2);
}

TEST_F(IntegrityTest, ADifferenceWaitsForTheVoteOfASlowMember) {
  integrity_.Reached(ContentAt(5, 7));
  others_ = {{.from = kTwo, .checkpoints = {ContentAt(5, 8)}}};
  notices_ = {NoticeOf(kThree, 5)};
  Pass(1000);
  notices_.clear();
  others_.push_back({.from = kThree, .checkpoints = {ContentAt(5, 7)}});
  Pass(100);
  EXPECT_TRUE(alarms_.empty());
  EXPECT_EQ(distrusted_, "");
  EXPECT_EQ(comparisons_, 1);
}

// However often the leader changes, the content is compared.
TEST_F(IntegrityTest, TheIntervalGoesOnUnderTheNextLeader) {
  for (int i = 0; i < 4; ++i) {
    Pass(5, /*is_leader=*/false);
    Pass(5, /*is_leader=*/true);
  }
  EXPECT_EQ(checks_, 1);
  integrity_.Reached(HashAt(1000, 7, Checkpoint::Kind::kContent));  // another leader had it checked
  Pass(28);
  EXPECT_EQ(checks_, 1);
  Pass(4);
  EXPECT_EQ(checks_, 2);
}

}  // namespace
}  // namespace pintle::server::replica
