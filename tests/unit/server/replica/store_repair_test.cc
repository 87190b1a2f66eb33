// Stores that cannot be used as they are, in whole clusters: found out, filled again, served again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "kv/hash/content_hash.h"
#include "kv/record/record.h"
#include "server/replica/membership/member_codec.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

using State = VirtualCluster::Write::State;
using ::testing::ElementsAre;

constexpr LogRetention kShortLog{.entries = 5, .bytes = 1, .most_bytes = 1};

class StoreRepairTest : public ::testing::Test {
 protected:
  // One write at a time; every member has it at the end.
  void Put(VirtualCluster& cluster, size_t place, int count) {
    for (int i = 0; i < count; ++i) {
      cluster.Put(place);
      cluster.Run(1);
    }
  }
  static std::vector<kv::Alarm> AlarmsAt(VirtualCluster& cluster, size_t place) {
    return cluster.member(place).store().view()->Alarms();
  }
  // Reads fail until the member restarts. Values are cached, but a scan of history has to read.
  static void FailARead(VirtualMember& member) {
    member.DamageStore();
    (void)member.store().view()->Events({std::string(1, '\0'), std::string(1, '\0')}, 1, 1 << 20);
  }
  // Fills the stores of a cluster with kShortLog, so that no log can rebuild them.
  size_t PutBeyondTheLog(VirtualCluster& cluster) {
    const size_t leader = cluster.RunUntilLeader();
    cluster.Run(20);
    Put(cluster, leader, 100);
    for (size_t place = 0; place < VirtualCluster::kMembers; ++place) {
      if (!cluster.member(place).running()) continue;
      cluster.member(place).FlushStore();
      cluster.Run(1);
      EXPECT_GT(cluster.member(place).replica().log().FirstIndex(), raft::Index(1));
    }
    return leader;
  }
  static std::vector<std::string> StoresOf(VirtualMember& member) {
    std::vector<std::string> names = *member.disk().List("/disk/data/member");
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("store-"); });
    return names;
  }
  // It finds out that its store is damaged, and has an empty one. The log waits to be applied to
  // it.
  static void MakeAnew(VirtualMember& member) {
    FailARead(member);
    ASSERT_TRUE(member.ApplyBatch());
    ASSERT_TRUE(member.MoveSnapshots());
    ASSERT_TRUE(member.ApplyBatch());
    ASSERT_FALSE(member.usable());
    ASSERT_LT(member.applied_index(), raft::Index(20));
  }
  static size_t Waiting(const VirtualCluster& cluster) {
    return static_cast<size_t>(
        std::count_if(cluster.writes().begin(), cluster.writes().end(),
                      [](const auto& write) { return write.state == State::kWaiting; }));
  }
};

// What a stored pair was, it is no more; its checksum is right.
void ChangeAValue(kv::MemoryBackend& store) {
  std::string key;
  std::string value;
  ASSERT_TRUE(store
                  .Scan(kv::FirstRecordKey(0), kv::FirstLeaseKey(),
                        [&](std::string_view first, std::string_view pair) {
                          key = first;
                          value = pair;
                          return false;
                        })
                  .ok());
  if (key.empty()) return;  // never flushed
  kv::KeyValueView pair;
  ASSERT_TRUE(kv::ParseKeyValue(value, pair));
  pair.value = "rotten";
  kv::BackendBatch batch;
  batch.Put(key, kv::EncodeKeyValue(pair));
  ASSERT_TRUE(store.Apply(batch).ok());
}

// As if an entry had been applied differently, long ago.
void ChangeTheChain(kv::MemoryBackend& store) {
  const auto stored = store.Get(kv::StateKey());
  if (!stored.ok()) return;  // never flushed
  kv::StoredState state = *kv::ParseState(*stored);
  state.hash ^= 1;
  kv::BackendBatch batch;
  batch.Put(kv::StateKey(), kv::EncodeState(state));
  ASSERT_TRUE(store.Apply(batch).ok());
}

// The store can no longer be opened.
void CorruptTheState(kv::MemoryBackend& store) {
  kv::BackendBatch batch;
  batch.Put(kv::StateKey(), "?");
  ASSERT_TRUE(store.Apply(batch).ok());
}

uint64_t ContentOf(const VirtualMember& member) {
  kv::ContentHash hash(member.store().NewSnapshot());
  while (!hash.done()) EXPECT_TRUE(hash.Step(1 << 20).ok());
  return hash.hash();
}

TEST_F(StoreRepairTest, AStoreWithoutRoomGoesOnWhenThereIsSome) {
  VirtualCluster cluster(31);
  const size_t leader = cluster.RunUntilLeader();
  const size_t full = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 30);
  cluster.member(full).SetRoom(false);
  Put(cluster, leader, 5);
  EXPECT_EQ(cluster.member(full).applied_index(), cluster.member(leader).applied_index());
  EXPECT_EQ(ContentOf(cluster.member(full)), ContentOf(cluster.member(leader)));
  EXPECT_TRUE(cluster.member(full).usable()) << "what it has is right";
  cluster.RunFor(absl::Seconds(8));
  EXPECT_EQ(AlarmsAt(cluster, leader), std::vector<kv::Alarm>{});

  cluster.member(full).SetRoom(true);
  cluster.RunFor(absl::Seconds(3));
  EXPECT_EQ(AlarmsAt(cluster, leader), std::vector<kv::Alarm>{});
  Put(cluster, full, 5);
  cluster.Run(20);
  EXPECT_EQ(Waiting(cluster), 0u);
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, ALeaderWithoutRoomToo) {
  VirtualCluster cluster(32);
  const size_t leader = cluster.RunUntilLeader();
  Put(cluster, leader, 30);
  cluster.member(leader).SetRoom(false);
  cluster.Put(leader);
  cluster.RunFor(absl::Seconds(1));
  cluster.Get(leader);
  cluster.RunFor(absl::Seconds(1));
  EXPECT_EQ(Waiting(cluster), 0u) << "the log has room, and memory";
  EXPECT_TRUE(cluster.reads()[0].answered);
  EXPECT_NE(cluster.RunUntilLeader(), leader);
  cluster.member(leader).SetRoom(true);
  cluster.RunFor(absl::Seconds(3));
  EXPECT_EQ(Waiting(cluster), 0u);
  EXPECT_TRUE(cluster.reads()[0].answered);
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, AFullDiskRaisesTheAlarmWhileTheQuorumNeedsIt) {
  VirtualCluster cluster(33);
  const size_t leader = cluster.RunUntilLeader();
  const size_t full = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 3);
  cluster.member(full).SetRoom(false);
  Put(cluster, leader, 1);
  cluster.CutOff((leader + 2) % VirtualCluster::kMembers);
  cluster.RunFor(absl::Seconds(8));
  EXPECT_EQ(AlarmsAt(cluster, leader).size(), 1u);
  cluster.Heal();
  cluster.RunFor(absl::Seconds(8));
  EXPECT_EQ(AlarmsAt(cluster, leader).size(), 0u);
}

TEST_F(StoreRepairTest, ADamagedFollowerIsFilledFromItsLog) {
  VirtualCluster cluster(34);
  const size_t leader = cluster.RunUntilLeader();
  const size_t damaged = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 50);
  cluster.member(damaged).DamageStore();
  // Values are cached: a scan of history has to read.
  EXPECT_FALSE(cluster.member(damaged)
                   .store()
                   .view()
                   ->Events({std::string(1, '\0'), std::string(1, '\0')}, 1, 1 << 20)
                   .ok());
  while (cluster.member(damaged).ApplyBatch() && cluster.member(damaged).usable()) {
  }
  EXPECT_FALSE(cluster.member(damaged).usable());
  cluster.Run(20);
  EXPECT_TRUE(cluster.member(damaged).usable());
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, ADamagedLeaderHandsOver) {
  VirtualCluster cluster(35);
  const size_t leader = cluster.RunUntilLeader();
  Put(cluster, leader, 50);
  cluster.member(leader).DamageStore();
  EXPECT_FALSE(cluster.member(leader)
                   .store()
                   .view()
                   ->Events({std::string(1, '\0'), std::string(1, '\0')}, 1, 1 << 20)
                   .ok());
  cluster.Run(30);
  EXPECT_TRUE(cluster.member(leader).usable());
  Put(cluster, leader, 5);
  cluster.Run(30);
  EXPECT_EQ(Waiting(cluster), 0u);
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, AStoreIsFilledAlsoWithoutRoom) {
  VirtualCluster cluster(39);
  const size_t leader = cluster.RunUntilLeader();
  const size_t full = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 50);
  ASSERT_NO_FATAL_FAILURE(MakeAnew(cluster.member(full)));
  cluster.member(full).SetRoom(false);
  cluster.Run(20);
  EXPECT_TRUE(cluster.member(full).usable()) << "from the log, in memory";
  cluster.CheckAgreement();
  cluster.member(full).SetRoom(true);
  cluster.RunFor(absl::Seconds(3));
  cluster.Crash(full);
  cluster.member(full).Start();
  cluster.Run(20);
  EXPECT_TRUE(cluster.member(full).usable());
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, AStoreThatIsDamagedWhileItIsFilledIsMadeAnewOnceMore) {
  VirtualCluster cluster(40);
  const size_t leader = cluster.RunUntilLeader();
  const size_t damaged = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 50);
  ASSERT_NO_FATAL_FAILURE(MakeAnew(cluster.member(damaged)));
  cluster.member(damaged).DamageStore();
  cluster.Run(20);
  EXPECT_TRUE(cluster.member(damaged).usable());
  cluster.CheckAgreement();
}

// Those that the cluster began with may be gone, and nobody else greets a member that was removed.
TEST_F(StoreRepairTest, WithoutItsStoreAMemberStillKnowsWhomToGreet) {
  VirtualCluster cluster(41);
  const size_t leader = cluster.RunUntilLeader();
  const size_t damaged = (leader + 1) % VirtualCluster::kMembers;
  cluster.Run(10);
  MemberChange add{.id = 9, .peer_urls = {"http://new:2380"}, .learner = true};
  cluster.member(leader).Change(add, [](const auto& members) { EXPECT_TRUE(members.ok()); });
  cluster.Run(20);
  ASSERT_EQ(cluster.member(damaged).peers().peers.size(), VirtualCluster::kMembers + 1);
  ASSERT_NO_FATAL_FAILURE(MakeAnew(cluster.member(damaged)));
  EXPECT_EQ(cluster.member(damaged).peers().peers.size(), VirtualCluster::kMembers + 1);
}

TEST_F(StoreRepairTest, WithoutItsOldLogADamagedMemberGetsASnapshot) {
  VirtualCluster cluster(36, {.entries = 5, .bytes = 1, .most_bytes = 1});
  const size_t leader = cluster.RunUntilLeader();
  const size_t damaged = (leader + 1) % VirtualCluster::kMembers;
  cluster.Run(20);
  Put(cluster, leader, 200);
  ASSERT_GT(cluster.member(damaged).replica().log().FirstIndex(), raft::Index(1));
  cluster.member(damaged).DamageStore();
  (void)cluster.member(damaged).store().view()->Events({std::string(1, '\0'), std::string(1, '\0')},
                                                       1, 1 << 20);
  cluster.Run(60);
  EXPECT_TRUE(cluster.member(damaged).usable());
  cluster.CheckAgreement();
  cluster.Crash(damaged);
  cluster.member(damaged).Start();
  cluster.Run(60);
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, TheOddChainIsFoundAndMadeAnew) {
  VirtualCluster cluster(37);
  const size_t leader = cluster.RunUntilLeader();
  const size_t odd = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 20);
  cluster.Run(5);
  ASSERT_EQ(cluster.member(odd).store().hash(), cluster.member(leader).store().hash());
  cluster.member(odd).FlushStore();
  cluster.Crash(odd);
  cluster.member(odd).RewriteStore(ChangeTheChain);
  cluster.member(odd).Start();
  cluster.Run(20);
  Put(cluster, leader, static_cast<int>(kCheckpointEvery));
  EXPECT_NE(cluster.member(odd).store().hash(), cluster.member(leader).store().hash());
  cluster.RunFor(absl::Seconds(4));
  EXPECT_TRUE(cluster.member(odd).usable());
  EXPECT_EQ(cluster.member(odd).store().hash(), cluster.member(leader).store().hash());
  cluster.CheckAgreement();
  EXPECT_EQ(AlarmsAt(cluster, leader).size(), 0u);
}

TEST_F(StoreRepairTest, AChangedValueIsFoundByTheContentCheck) {
  VirtualCluster cluster(38);
  const size_t leader = cluster.RunUntilLeader();
  const size_t odd = (leader + 1) % VirtualCluster::kMembers;
  Put(cluster, leader, 50);
  cluster.member(odd).RewriteStore(ChangeAValue);
  ASSERT_NE(ContentOf(cluster.member(odd)), ContentOf(cluster.member(leader)));
  cluster.RunFor(absl::Seconds(30));
  cluster.Run(20);
  EXPECT_TRUE(cluster.member(odd).usable());
  EXPECT_EQ(ContentOf(cluster.member(odd)), ContentOf(cluster.member(leader)));
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, TheOnlyVoterKeepsServingWhenItsPeerCannotSendASnapshot) {
  for (const bool learner : {true, false}) {
    SCOPED_TRACE(learner ? "a learner that has started" : "a voter that has not");
    VirtualCluster cluster(42, kShortLog);
    cluster.RunUntilLeader();
    cluster.Run(20);
    for (size_t place = 0; place < VirtualCluster::kMembers; ++place) cluster.Crash(place);
    VirtualMember& voter = cluster.member(0);
    voter.ForceAlone();
    voter.Start();
    PutBeyondTheLog(cluster);
    voter.Change({.id = 9, .peer_urls = {"http://new:2380"}, .learner = learner},
                 [](const auto&) {});
    cluster.Run(5);
    if (learner) {
      voter.Propose(RequestKind::kMemberAttributes, EncodeAttributes({.id = 9, .name = "new"}),
                    [](const auto&) {});
      cluster.Run(5);
      ASSERT_EQ(voter.members().back().name, "new");
    }
    FailARead(voter);
    cluster.Run(30);
    EXPECT_TRUE(voter.usable());
    EXPECT_THAT(StoresOf(voter), ElementsAre("store-1"));
  }
}

TEST_F(StoreRepairTest, NothingIsLostWhenReadsFailOnAllMembersAtOnce) {
  VirtualCluster cluster(43, kShortLog);
  PutBeyondTheLog(cluster);
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place)
    FailARead(cluster.member(place));
  cluster.Run(60);
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place) {
    EXPECT_THAT(StoresOf(cluster.member(place)), ElementsAre("store-1", "store-2"));
    cluster.Crash(place);
    cluster.member(place).Start();
  }
  cluster.Run(60);
  cluster.CheckAgreement();
}

TEST_F(StoreRepairTest, TheFirstStoreOutlastsRepeatedRepairsAndGoesWhenOneIsComplete) {
  VirtualCluster cluster(44);
  const size_t leader = cluster.RunUntilLeader();
  const size_t damaged = (leader + 1) % VirtualCluster::kMembers;
  VirtualMember& member = cluster.member(damaged);
  Put(cluster, leader, 50);
  member.FlushStore();
  cluster.CutOff(damaged);
  for (const char* newest : {"store-2", "store-3", "store-4"}) {
    FailARead(member);
    cluster.Run(20);
    EXPECT_THAT(StoresOf(member), ElementsAre("store-1", newest));
  }
  cluster.Heal();
  cluster.Run(60);
  EXPECT_THAT(StoresOf(member), ElementsAre("store-4"));
  cluster.Crash(damaged);
  member.Start();
  EXPECT_THAT(StoresOf(member), ElementsAre("store-4"));
  EXPECT_EQ(ContentOf(member), ContentOf(cluster.member(leader))) << "it was durable";
}

TEST_F(StoreRepairTest, TheLogIsKeptUntilTheRefilledStoreIsComplete) {
  VirtualCluster cluster(45, {.entries = 60});
  const size_t leader = cluster.RunUntilLeader();
  VirtualMember& member = cluster.member((leader + 1) % VirtualCluster::kMembers);
  Put(cluster, leader, 30);
  ASSERT_NO_FATAL_FAILURE(MakeAnew(member));
  for (int i = 0; i < 100; ++i) cluster.Put(leader);
  cluster.Run(0);
  member.FlushStore();
  cluster.Run(1);
  EXPECT_EQ(member.replica().log().FirstIndex(), raft::Index(1));
  cluster.Run(30);
  EXPECT_GT(member.replica().log().FirstIndex(), raft::Index(1));
}

TEST_F(StoreRepairTest, AStoreThatCannotBeOpenedStaysUntilASnapshotIsInstalled) {
  for (const bool loses_log : {false, true}) {
    SCOPED_TRACE(loses_log ? "without its WAL" : "with its WAL");
    VirtualCluster cluster(46, kShortLog);
    const size_t damaged = (PutBeyondTheLog(cluster) + 1) % VirtualCluster::kMembers;
    VirtualMember& member = cluster.member(damaged);
    member.RewriteStore(CorruptTheState);
    cluster.CutOff(damaged);
    for (int start = 0; start < 2; ++start) {
      cluster.Crash(damaged);
      if (loses_log) {
        ASSERT_TRUE(member.disk().RemoveFolder("/disk/data/member/log").ok());
      }
      member.Start();
      cluster.Run(20);
      EXPECT_THAT(StoresOf(member), ElementsAre("store-1", "store-2"));
    }
    cluster.Heal();
    cluster.Run(100);
    EXPECT_THAT(StoresOf(member), ElementsAre("store-3"));
    cluster.CheckAgreement();
  }
}

TEST_F(StoreRepairTest, ADivergedStoreIsKeptButNotServedAfterARestart) {
  VirtualCluster cluster(47, kShortLog);
  const size_t leader = PutBeyondTheLog(cluster);
  const size_t odd = (leader + 1) % VirtualCluster::kMembers;
  VirtualMember& member = cluster.member(odd);
  member.RewriteStore(ChangeAValue);
  member.SetRoom(false);  // for a snapshot
  cluster.RunFor(absl::Seconds(30));
  ASSERT_FALSE(member.usable());
  cluster.Crash(odd);
  member.SetRoom(true);
  member.Start();
  EXPECT_FALSE(member.usable());
  EXPECT_THAT(StoresOf(member), ElementsAre("store-1", "store-2"));
  cluster.RunFor(absl::Seconds(20));
  EXPECT_THAT(StoresOf(member), ElementsAre("store-3"));
  EXPECT_TRUE(member.disk().Exists("/disk/data/member/set-aside-store-1/diverged"));
  EXPECT_EQ(ContentOf(member), ContentOf(cluster.member(leader)));
}

}  // namespace
}  // namespace pintle::server::replica
