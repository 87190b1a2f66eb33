// When the feature level rises, on three members in virtual time.
#include "server/replica/workers/level_keeper.h"

#include <gtest/gtest.h>

#include <map>

#include "server/replica/codec/downgrade_codec.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

// That of the next release, which stands in for the one that is being rolled out.
constexpr uint32_t kNextLevel = kFeatureLevel + 1;

class LevelKeeperTest : public testing::Test {
 protected:
  void SetUp() override {
    for (size_t place = 0; place < 3; ++place) Restart(place, kFeatureLevel);
    cluster_.RunUntilLeader();
    Pass(absl::Minutes(1));
    for (size_t place = 0; place < 3; ++place) Restart(place, kNextLevel);
    Settle();
  }

  void Stop(size_t place) {
    cluster_.Crash(place);
    running_.erase(place + 1);
    Greet();
  }
  void Restart(size_t place, uint32_t level) {
    Stop(place);
    cluster_.member(place).RunRelease(level);
    cluster_.member(place).Start();
    running_[place + 1] = level;
    Greet();
  }
  void Greet() {
    for (size_t place = 0; place < 3; ++place) cluster_.member(place).SeePeers(running_);
  }
  void Settle() { cluster_.RunFor(absl::Seconds(10)); }
  void Pass(absl::Duration time) {
    for (; time > absl::ZeroDuration(); time -= absl::Minutes(10)) {
      for (size_t place = 0; place < 3; ++place) cluster_.member(place).PassTime(absl::Minutes(10));
      cluster_.Run(2);
    }
  }
  void Hold(std::string_view target) {
    cluster_.member(0).Propose(RequestKind::kDowngrade, EncodeDowngrade(target),
                               [](const auto& applied) { EXPECT_TRUE(applied.ok()); });
    Settle();
  }
  uint32_t level() { return cluster_.member(0).whole().feature_level(); }
  void ExpectRiseAfter(absl::Duration time) {
    Pass(time - absl::Minutes(30));
    EXPECT_EQ(level(), kFeatureLevel);
    Pass(absl::Hours(1));
    EXPECT_EQ(level(), kNextLevel);
  }

  VirtualCluster cluster_{1, {.entries = 2}};
  std::map<uint64_t, uint32_t> running_;
};

TEST(LevelKeeper, FoundsAClusterAtTheNewestLevelWithoutItsThirdMember) {
  VirtualCluster cluster(1);
  cluster.Crash(2);
  cluster.RunFor(absl::Seconds(10));
  EXPECT_EQ(cluster.member(0).whole().feature_level(), kFeatureLevel);
}

TEST(LevelKeeper, FoundsAClusterThatAConnectedMemberOfThePreviousReleaseCanRun) {
  VirtualCluster cluster(1);
  for (size_t place = 0; place < 2; ++place) {
    cluster.Crash(place);
    cluster.member(place).RunRelease(kNextLevel);
    cluster.member(place).Start();
    cluster.member(place).SeePeers({{3, kFeatureLevel}});
  }
  cluster.Crash(2);  // so that it does not lead
  cluster.RunFor(absl::Seconds(10));
  EXPECT_EQ(cluster.member(0).whole().feature_level(), kFeatureLevel);
}

TEST(LevelKeeper, DoesNotFoundAClusterAgainWhileItsLogIsStillToBeApplied) {
  VirtualMember member(raft::MemberId(1), {raft::MemberId(1)}, /*seed=*/1, {});
  const auto run_without_applying = [&member](uint32_t level) {
    member.Crash();
    member.RunRelease(level);
    member.Start();
    for (int tick = 0; tick < 50; ++tick) {
      member.Tick();
      member.WriteLog();
    }
    return member.replica().node().conf_index();
  };
  const raft::Index founded = run_without_applying(kFeatureLevel);
  ASSERT_GT(founded, raft::Index());
  EXPECT_EQ(run_without_applying(kNextLevel), founded);
}

TEST_F(LevelKeeperTest, RisesAfterADay) { ExpectRiseAfter(absl::Hours(24)); }

TEST_F(LevelKeeperTest, CountsAcrossCrashesButNotWhileDown) {
  Pass(absl::Hours(10));
  for (size_t place = 0; place < 3; ++place) Stop(place);
  Pass(absl::Hours(30));
  for (size_t place = 0; place < 3; ++place) Restart(place, kNextLevel);
  Settle();
  ExpectRiseAfter(absl::Hours(14));
}

TEST_F(LevelKeeperTest, PausesWhileAMemberIsDown) {
  Pass(absl::Hours(10));
  Stop(2);
  Settle();
  Pass(absl::Hours(30));
  EXPECT_EQ(cluster_.member(0).whole().CheckAllUpgraded().message(),
            "member member-3 is not connected");
  Restart(2, kNextLevel);
  Settle();
  ExpectRiseAfter(absl::Hours(14));
}

TEST_F(LevelKeeperTest, WaitsForALearnerThatHasNotStarted) {
  cluster_.member(cluster_.RunUntilLeader())
      .Change({.id = 9, .peer_urls = {"http://new:2380"}, .learner = true},
              [](const auto& members) { EXPECT_TRUE(members.ok()) << members.status(); });
  Settle();
  Pass(absl::Hours(30));
  EXPECT_EQ(level(), kFeatureLevel);
}

TEST_F(LevelKeeperTest, BeginsTheDayAgainAfterARollback) {
  Pass(absl::Hours(20));
  Restart(2, kFeatureLevel);
  Settle();
  Restart(2, kNextLevel);
  Settle();
  for (size_t place = 0; place < 3; ++place) Restart(place, kNextLevel);
  Settle();
  ExpectRiseAfter(absl::Hours(24));
}

TEST_F(LevelKeeperTest, FindsARollbackInTheLogThatItWasDownFor) {
  Pass(absl::Hours(20));
  Stop(0);
  for (const uint32_t release : {kFeatureLevel, kNextLevel}) {
    Restart(2, release);
    Settle();
  }
  Restart(0, kNextLevel);
  Settle();
  EXPECT_GT(cluster_.member(0).whole().upgrade_wait(), absl::Hours(23));
}

TEST_F(LevelKeeperTest, SeesARollbackThatTheMemberListDoesNotShowYet) {
  Pass(absl::Hours(23.5));
  running_[3] = kFeatureLevel;
  Greet();
  Pass(absl::Hours(1));
  running_[3] = kNextLevel;
  Greet();
  ExpectRiseAfter(absl::Hours(24));
}

TEST_F(LevelKeeperTest, IsHeldUntilTheDowngradeIsCanceled) {
  Hold("3.6.0");
  Pass(absl::Hours(30));
  for (size_t place = 0; place < 3; ++place) Restart(place, kNextLevel);
  Settle();
  Pass(absl::Hours(1));
  EXPECT_EQ(level(), kFeatureLevel);
  Hold("");
  EXPECT_EQ(level(), kNextLevel);
}

TEST_F(LevelKeeperTest, IgnoresACountThatIsCorruptOrForAnotherLevel) {
  const std::string texts[] = {"7 86400 1\n", storage::WithChecksum("6 86400 1\n"),
                               storage::WithChecksum("7 many 1\n")};
  for (size_t place = 0; place < 3; ++place) {
    Stop(place);
    ASSERT_TRUE(storage::WriteDurably(cluster_.member(place).disk(),
                                      std::string("/disk/data") + storage::kUpgradeTimePath,
                                      texts[place])
                    .ok());
    Restart(place, kNextLevel);
    EXPECT_EQ(cluster_.member(place).whole().upgrade_wait(), absl::Hours(24)) << texts[place];
  }
}

TEST_F(LevelKeeperTest, ThePreviousReleaseDoesNotStartAfterTheRise) {
  Pass(absl::Hours(25));
  cluster_.member(2).FlushStore();
  Stop(2);
  cluster_.member(2).RunRelease(kFeatureLevel);
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster_.member(2).TryStart()));
}

}  // namespace
}  // namespace pintle::server::replica
