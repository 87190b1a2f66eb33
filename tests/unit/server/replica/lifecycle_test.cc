#include "server/replica/core/lifecycle.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "server/replica/errors.h"
#include "server/replica/membership/member_list.h"
#include "tests/unit/server/replica/virtual_member.h"

namespace pintle::server::replica {
namespace {

class LifecycleTest : public ::testing::Test {
 protected:
  // The first letters of the accesses that are served.
  std::string Served() const {
    std::string letters;
    if (lifecycle_.Serves(Access::kKeys)) letters += 'K';
    if (lifecycle_.Serves(Access::kObjects)) letters += 'O';
    if (lifecycle_.Serves(Access::kLocalCopy)) letters += 'L';
    if (lifecycle_.Serves(Access::kStatus)) letters += 'S';
    return letters;
  }
  void Restart() {
    lifecycle_.Opened({.commit_index = raft::Index(10)});
    lifecycle_.Applied(raft::Index(10), /*has_joined=*/true);
  }
  void CatchUp() {
    const std::optional<Lifecycle::Round> round = lifecycle_.BeginRound();
    ASSERT_TRUE(round.has_value());
    lifecycle_.EndRound(*round, /*confirmed=*/true);
  }
  void Pass(absl::Duration time, bool has_leader) {
    for (; time > absl::ZeroDuration(); time -= absl::Milliseconds(100)) {
      clock_.Advance(absl::Milliseconds(100));
      lifecycle_.Tick(has_leader);
    }
  }
  void Await(Access access) {
    outcome_.reset();
    lifecycle_.WhenServing(access, [this](const absl::Status& status) { outcome_ = status; });
  }

  StandingClock clock_;
  Lifecycle lifecycle_{clock_, absl::Seconds(1)};
  std::optional<absl::Status> outcome_;
};

TEST_F(LifecycleTest, ARestartedMemberServesOnlyOperatorsUntilARoundIsConfirmed) {
  lifecycle_.Opened({.commit_index = raft::Index(10)});
  lifecycle_.Applied(raft::Index(9), /*has_joined=*/true);
  EXPECT_EQ(Served(), "") << "entry 10 may enable authentication";
  lifecycle_.Applied(raft::Index(10), /*has_joined=*/true);
  Pass(absl::Seconds(60), /*has_leader=*/true);
  lifecycle_.EndRound(*lifecycle_.BeginRound(), /*confirmed=*/false);
  EXPECT_EQ(Served(), "LS");
  CatchUp();
  EXPECT_EQ(Served(), "KOLS");
  Pass(absl::Seconds(60), /*has_leader=*/true);
  EXPECT_TRUE(lifecycle_.InStep());
  EXPECT_FALSE(lifecycle_.BeginRound().has_value());
}

TEST_F(LifecycleTest, AMemberWithoutACopyGrantsNothingOnceItHasAnyOfTheClustersData) {
  lifecycle_.Opened({.blank_founder = true});
  lifecycle_.Applied(raft::Index(0), /*has_joined=*/false);
  EXPECT_EQ(Served(), "S");
  lifecycle_.Applied(raft::Index(1), /*has_joined=*/false);
  EXPECT_EQ(Served(), "");
}

TEST_F(LifecycleTest, ASoleVoterServesOnceItsLogIsApplied) {
  lifecycle_.Opened({.commit_index = raft::Index(3), .sole_voter_last_index = raft::Index(5)});
  lifecycle_.Applied(raft::Index(4), /*has_joined=*/true);
  EXPECT_EQ(Served(), "LS");
  lifecycle_.Applied(raft::Index(5), /*has_joined=*/true);
  EXPECT_EQ(Served(), "KOLS");
  lifecycle_.RepairBegan(/*auth_enabled=*/false);
  lifecycle_.RepairEnded();
  lifecycle_.Applied(raft::Index(5), /*has_joined=*/true);
  EXPECT_EQ(Served(), "LS") << "clients may have seen later entries by now";
}

TEST_F(LifecycleTest, WithoutALeaderObjectsStopAfter30SecondsAndKeysDoNot) {
  Restart();
  CatchUp();
  Pass(absl::Seconds(29), /*has_leader=*/false);
  EXPECT_EQ(Served(), "KOLS");
  EXPECT_FALSE(lifecycle_.InStep());
  Pass(absl::Seconds(2), /*has_leader=*/false);
  EXPECT_EQ(lifecycle_.state(), MemberState::kWithoutLeader);
  Pass(absl::Seconds(1), /*has_leader=*/true);
  EXPECT_EQ(Served(), "KLS") << "it has a leader, but has not caught up";
  CatchUp();
  EXPECT_EQ(Served(), "KOLS");
}

TEST_F(LifecycleTest, APauseCountsBeforeTheNextTick) {
  Restart();
  CatchUp();
  clock_.Advance(absl::Seconds(2));
  EXPECT_FALSE(lifecycle_.InStep());
  clock_.Advance(absl::Seconds(30));
  EXPECT_EQ(Served(), "KLS");
}

TEST_F(LifecycleTest, ARoundFromBeforeARepairDoesNotCount) {
  Restart();
  const Lifecycle::Round round = *lifecycle_.BeginRound();
  lifecycle_.RepairBegan(/*auth_enabled=*/true);
  EXPECT_EQ(Served(), "");
  lifecycle_.RepairEnded();
  lifecycle_.EndRound(round, /*confirmed=*/true);
  EXPECT_EQ(lifecycle_.state(), MemberState::kCatchingUp);
}

TEST_F(LifecycleTest, ARequestWaitsAndIsThenSentElsewhere) {
  Restart();
  Await(Access::kKeys);
  Pass(absl::Seconds(3), /*has_leader=*/false);
  EXPECT_EQ(outcome_, std::nullopt);
  Pass(absl::Seconds(1), /*has_leader=*/false);
  EXPECT_EQ(outcome_, ErrRetryElsewhere());
  Await(Access::kKeys);
  Pass(absl::Seconds(1), /*has_leader=*/false);
  EXPECT_EQ(outcome_, ErrRetryElsewhere()) << "a member that stays behind holds nobody up";
  Await(Access::kObjects);
  CatchUp();
  EXPECT_EQ(outcome_, absl::OkStatus());
}

TEST_F(LifecycleTest, AStopFailsTheRequestsThatWait) {
  Restart();
  Await(Access::kKeys);
  EXPECT_TRUE(lifecycle_.Stop());
  EXPECT_EQ(outcome_, ErrStopped());
  EXPECT_FALSE(lifecycle_.Stop());
}

TEST(Recovery, AnUndecodableMembershipStopsTheStart) {
  storage::MemoryFileSystem disk;
  ASSERT_TRUE(disk.MakeFolder("/disk").ok());
  StandingClock clock;
  SeededRandom random(1);
  Outbox outbox;
  TestHost host;
  host.open_backend = [](const std::string&) {
    auto backend = std::make_unique<kv::MemoryBackend>();
    const std::unique_ptr<kv::Store> store = *kv::Store::Open(*backend, {});
    store->PutMeta(kConfStateMeta, "\xff");
    EXPECT_TRUE(store->Write(kv::Sequence(1), 1).ok());
    return backend;
  };
  const auto member = Member::Open(
      {.cluster_id = 1, .member_id = 1, .members = {{.id = 1}}, .data_dir = "/disk/data"},
      {.files = disk, .clock = clock, .random = random, .transport = outbox, .host = host});
  EXPECT_TRUE(absl::StartsWith(member.status().message(),
                               "cannot decode the Raft membership in the store of /disk/data"))
      << member.status();
}

TEST(ThreadRoleDeathTest, CodeOfAnotherThreadStopsTheProcess) {
  const ThreadRole::Scope role(kLoopThread);
  kLoopThread.Check();
  EXPECT_DEATH(kApplyThread.Check(), "must run on the apply thread");
}

}  // namespace
}  // namespace pintle::server::replica
