// A follower that hears from another history or from a copy, without a handshake to warn it.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/replica/codec/proposal_codec.h"
#include "server/replica/integrity/checkpoint.h"
#include "server/replica/timelines/comparison.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

class HistoryGuardTest : public ::testing::Test {
 protected:
  HistoryGuardTest() { Write(20); }

  void Write(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) cluster_.Put(leader_);
    cluster_.RunFor(absl::Seconds(1));
  }
  VirtualMember& follower() { return cluster_.member(follower_); }
  raft::EntryId last() { return follower().replica().node().last_entry(); }

  // From the leader. True: Raft has taken the term, or responds.
  bool Takes(raft::Term term, raft::MessageBody body) {
    const raft::Term before = follower().replica().node().term();
    follower().TakeMessages();
    follower().Receive({cluster_.member(leader_).id(), follower().id(), term, std::move(body)});
    return follower().replica().node().term() != before || !follower().TakeMessages().empty();
  }
  raft::AppendEntries ShorterLog() {
    const raft::EntryId previous{last().term, last().index - 5};
    return {.previous = previous,
            .entries = {
                {.id = {previous.term + 1, previous.index + 1}, .kind = raft::EntryKind::kNoOp}}};
  }

  VirtualCluster cluster_{11};
  const size_t leader_ = cluster_.RunUntilLeader();
  const size_t follower_ = (leader_ + 1) % VirtualCluster::kMembers;
};

TEST_F(HistoryGuardTest, TakesALateAppendButNotOtherContentInTheSameTerm) {
  raft::AppendEntries append{.previous = {last().term, last().index - 1}};
  follower().replica().node().ReadLog({last().index, last().index}, append.entries);
  EXPECT_TRUE(Takes(last().term, append));
  append.entries.front().payload = EncodeProposal(1, RequestKind::kPut, "other");
  EXPECT_FALSE(Takes(last().term, append));
}

TEST_F(HistoryGuardTest, TakesNoStampOfAnotherEpochInTheSameTerm) {
  const raft::RawNode& node = follower().replica().node();
  raft::AppendEntries append;
  for (raft::Index index = last().index; append.entries.empty(); --index) {
    node.ReadLog({index, index}, append.entries);
    append.previous = {*node.TermAt(index - 1), index - 1};
    if (append.entries.front().kind != raft::EntryKind::kNoOp) append.entries.clear();
  }
  EXPECT_TRUE(Takes(last().term, append));
  append.entries.front().payload = base::SharedBytes(EncodeStamp({.epoch = 1}));
  EXPECT_FALSE(Takes(last().term, append));
}

TEST_F(HistoryGuardTest, TakesNoSnapshotOrReadIndexOfAnotherHistory) {
  const raft::Term next = last().term + 1;
  EXPECT_FALSE(Takes(next, raft::InstallSnapshot{.meta = {.last_entry = {next, last().index}}}));
  EXPECT_FALSE(Takes(next + 1, raft::ReadIndexResponse{.read_index = last().index}));
  EXPECT_TRUE(Takes(next + 2, raft::ReadIndexResponse{.read_index = last().index + 1}));
}

TEST_F(HistoryGuardTest, YieldsToALeaderWithAShorterLogOnlyIfThatKeepsItsQuorum) {
  cluster_.CutOff(follower_);
  EXPECT_FALSE(Takes(last().term + 1, ShorterLog()));
  EXPECT_FALSE(Takes(last().term + 1, raft::Heartbeat{}));
  cluster_.RunFor(absl::Seconds(10));
  EXPECT_FALSE(follower().must_stop());
  EXPECT_FALSE(Takes(last().term + 1, raft::Heartbeat{}));
  EXPECT_TRUE(follower().must_stop());
}

TEST_F(HistoryGuardTest, ALeaderThatItRejectsHasForkedEvenIfThatCommitsNothing) {
  TimelineStatus leader = cluster_.member(leader_).whole().timelines().timeline_status();
  leader.last_term = last().term + 1;
  EXPECT_FALSE(HaveForked(follower().whole().timelines().timeline_status(), leader));
  EXPECT_FALSE(Takes(leader.last_term, ShorterLog()));
  follower().Tick();
  EXPECT_TRUE(HaveForked(follower().whole().timelines().timeline_status(), leader));
}

TEST_F(HistoryGuardTest, TheHashesOfAnotherHistoryStartNoRepair) {
  for (uint64_t i = 0; i < kCheckpointEvery; ++i) cluster_.Put(leader_);
  cluster_.Run(5);  // no time passes, so no report confirms the checkpoint
  cluster_.CutOff(follower_);
  EXPECT_FALSE(Takes(last().term + 1, ShorterLog()));
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place) {
    pintlepb::PeerRequest request;
    request.mutable_status()->set_member(cluster_.member(place).id().value());
    pintlepb::MemberStatus::Hash& hash = *request.mutable_status()->add_chain_hashes();
    hash.set_index(kCheckpointEvery);
    hash.set_hash(1);
    follower().HearReport(request);
  }
  for (int i = 0; i < 3; ++i) {
    follower().PassTime(absl::Seconds(1));
    follower().Tick();
    follower().ApplyBatch();
    EXPECT_TRUE(follower().usable());
  }
}

TEST_F(HistoryGuardTest, ARefusalStopsOnlyAMemberWithoutAQuorum) {
  for (const Refusal reason : {Refusal::kRemoved, Refusal::kOtherDataDir})
    follower().peer_handler().OnRefused({.reason = reason});
  EXPECT_FALSE(follower().must_stop());
  cluster_.CutOff(follower_);
  cluster_.RunFor(absl::Seconds(10));
  follower().peer_handler().OnRefused({.reason = Refusal::kRemoved});
  EXPECT_TRUE(follower().must_stop());
}

}  // namespace
}  // namespace pintle::server::replica
