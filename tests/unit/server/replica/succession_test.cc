// --avoid-leadership, on three members in virtual time.
#include "server/replica/workers/succession.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kSmall = 2;

void AvoidLeadership(VirtualCluster& cluster, size_t place) {
  cluster.Crash(place);
  cluster.member(place).AvoidLeadership();
  cluster.member(place).Start();
}

bool Leads(VirtualCluster& cluster, size_t place) {
  return cluster.member(place).replica().node().soft_state().role == raft::Role::kLeader;
}

TEST(Succession, TheSmallMemberIsNeitherElectedNorChosen) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    VirtualCluster cluster(seed);
    AvoidLeadership(cluster, kSmall);
    const size_t first = cluster.RunUntilLeader();
    ASSERT_NE(first, kSmall) << seed;
    cluster.RunFor(absl::Seconds(2));
    cluster.HandOver(first);
    cluster.RunFor(absl::Milliseconds(200));
    const size_t second = 1 - first;
    ASSERT_TRUE(Leads(cluster, second)) << seed;

    cluster.Crash(second);
    for (const size_t place : {first, kSmall})
      cluster.member(place).SeeEndOf(cluster.member(second).id());
    cluster.RunFor(absl::Milliseconds(300));
    EXPECT_TRUE(Leads(cluster, first)) << seed;
  }
}

TEST(Succession, WithTheOnlyCopyOfAWriteItWinsAndHandsOver) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    VirtualCluster cluster(seed);
    AvoidLeadership(cluster, kSmall);
    const size_t leader = cluster.RunUntilLeader(), other = 1 - leader;
    cluster.RunFor(absl::Seconds(2));
    cluster.Cut(leader, other);
    cluster.Put(leader);
    cluster.Run(1);
    ASSERT_EQ(cluster.writes()[0].state, VirtualCluster::Write::State::kAcknowledged);
    cluster.Crash(leader);
    for (const size_t place : {other, kSmall})
      cluster.member(place).SeeEndOf(cluster.member(leader).id());

    cluster.RunFor(absl::Milliseconds(400));  // less than the time that it would wait otherwise
    ASSERT_TRUE(Leads(cluster, kSmall)) << seed;
    cluster.RunFor(absl::Seconds(2));
    EXPECT_TRUE(Leads(cluster, other)) << seed;

    cluster.Heal();
    cluster.member(leader).Start();
    cluster.RunFor(absl::Seconds(2));
    cluster.CheckAgreement();
  }
}

// Of five voters, a successor may be in sync with the leader and still reach no quorum.
TEST(Succession, HandOversThatChangeNothingBecomeRare) {
  VirtualCluster cluster(1);
  const size_t leader = cluster.RunUntilLeader();
  cluster.RunFor(absl::Seconds(1));
  const MemberOptions options = [] {
    MemberOptions avoiding;
    avoiding.avoid_leadership = true;
    return avoiding;
  }();
  PeerSpace peers;
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place)
    peers.Record(cluster.member(place).id(), false, false, place == leader);
  Succession succession(options, peers);
  int second = 0;
  const auto attempts_as = [&](size_t place, int seconds) {
    std::vector<int> attempts;
    for (int i = 0; i < seconds; ++i) {
      cluster.Run(1);
      const absl::Time now = absl::FromUnixSeconds(second++);
      if (succession.Tick(now, cluster.member(place).replica().node()) != raft::kNoMember)
        attempts.push_back(i);
    }
    return attempts;
  };
  EXPECT_EQ(attempts_as(leader, 100), (std::vector{1, 6, 16, 36, 76}));
  EXPECT_TRUE(attempts_as((leader + 1) % VirtualCluster::kMembers, 6).empty());
  EXPECT_EQ(attempts_as(leader, 10), (std::vector{1, 6}));
}

TEST(Succession, IfAllAvoidItOneLeadsAndStays) {
  VirtualCluster cluster(1);
  for (size_t place = 0; place < VirtualCluster::kMembers; ++place) AvoidLeadership(cluster, place);
  const size_t leader = cluster.RunUntilLeader();
  const raft::Term term = cluster.member(leader).replica().node().term();
  cluster.RunFor(absl::Seconds(20));
  EXPECT_TRUE(Leads(cluster, leader));
  EXPECT_EQ(cluster.member(leader).replica().node().term(), term);
}

}  // namespace
}  // namespace pintle::server::replica
