// Leases in a whole cluster: what a change of leaders may give away and never takes, and what a
// renewal waits for (docs/decisions/0011). Virtual time.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/etcd/rpc.pb.h"
#include "proto/pintle/peer.pb.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

using LeaseTime = LocalMember::LeaseTime;

// A tenth of the default, since every tick of virtual time costs CPU time.
constexpr absl::Duration kCheckpointInterval = absl::Seconds(30);
constexpr absl::Duration kElectionTimeout = absl::Seconds(1);  // VirtualMember's
constexpr absl::Duration kTtl = absl::Seconds(120);
constexpr kv::LeaseId kLease(7);

class LeasesTest : public ::testing::Test {
 protected:
  LeasesTest() {
    for (size_t place = 0; place < VirtualCluster::kMembers; ++place) {
      cluster_.Crash(place);
      cluster_.member(place).CheckpointLeasesEvery(kCheckpointInterval);
      cluster_.member(place).Start();
    }
    leader_ = cluster_.RunUntilLeader();
    RunFor(absl::Seconds(2));
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(kLease.value());
    grant.set_ttl(absl::ToInt64Seconds(kTtl));
    cluster_.member(leader_).Propose(
        RequestKind::kLeaseGrant, grant.SerializeAsString(),
        [](const absl::StatusOr<Applied>& applied) { EXPECT_TRUE(applied.ok()); });
    cluster_.Run(1);
    elapsed_ = absl::ZeroDuration();
  }

  void RunFor(absl::Duration time) {
    cluster_.RunFor(time);
    elapsed_ += time;
  }
  void HangDisks() {
    for (size_t place = 0; place < VirtualCluster::kMembers; ++place) cluster_.HangDisk(place);
  }
  bool Granted(size_t place) const {
    return cluster_.member(place).store().view()->Lease(kLease).has_value();
  }
  // Without its leader, the others agree on another one. How long that took.
  absl::Duration ChangeLeaders() {
    const absl::Duration before = elapsed_;
    cluster_.Crash(leader_);
    const size_t old = leader_;
    while (leader_ == old) {
      RunFor(absl::Milliseconds(100));
      leader_ = cluster_.RunUntilLeader();
    }
    return elapsed_ - before;
  }
  std::optional<int64_t>& KeepAlive() {
    renewed_.reset();
    cluster_.member(leader_).KeepAlive(kLease, [this](absl::StatusOr<int64_t> ttl) {
      ASSERT_TRUE(ttl.ok()) << ttl.status();
      renewed_ = *ttl;
    });
    cluster_.Run(1);
    return renewed_;
  }
  LeaseTime TimeToLive() {
    std::optional<LeaseTime> told;
    cluster_.member(leader_).TimeToLive(kLease, [&](absl::StatusOr<LeaseTime> time) {
      ASSERT_TRUE(time.ok()) << time.status();
      told = *time;
    });
    for (int i = 0; i < 10 && !told; ++i) cluster_.Run(1);
    EXPECT_TRUE(told.has_value());
    return told.value_or(LeaseTime());
  }

  mutable VirtualCluster cluster_{41};
  size_t leader_ = 0;
  absl::Duration elapsed_;
  std::optional<int64_t> renewed_;
};

TEST_F(LeasesTest, AChangeOfLeadersProlongsByAnIntervalAndAnElectionTimeoutAtMost) {
  RunFor(kTtl * 7 / 12);
  const absl::Duration leaderless = ChangeLeaders();
  while (Granted(leader_) && elapsed_ < 3 * kTtl) RunFor(absl::Milliseconds(500));
  EXPECT_GE(elapsed_, kTtl) << "never shorter";
  // And a second: what is left is written down in whole ones, and the revocation takes its time.
  EXPECT_LE(elapsed_,
            kTtl + kCheckpointInterval + kElectionTimeout + leaderless + absl::Seconds(1));
}

TEST_F(LeasesTest, ARenewalAfterACheckpointIsReplicatedBeforeItIsPromised) {
  HangDisks();
  EXPECT_EQ(KeepAlive(), 120) << "nothing is written down yet: the leader's word is enough";
  cluster_.FreeDisks();
  RunFor(kCheckpointInterval + absl::Seconds(1));
  HangDisks();
  EXPECT_EQ(KeepAlive(), std::nullopt) << "the log says that less is left";
  cluster_.Run(5);
  EXPECT_EQ(renewed_, std::nullopt);
  cluster_.FreeDisks();
  cluster_.Run(2);
  EXPECT_EQ(renewed_, 120);
  HangDisks();
  EXPECT_EQ(KeepAlive(), 120) << "and from now on it is enough again";
  cluster_.FreeDisks();
  ChangeLeaders();
  EXPECT_GE(TimeToLive().ttl_seconds, 120) << "what was promised is kept by the next leader";
}

// The renewal is in the log before the revocation, and its answer would come when both are there.
TEST_F(LeasesTest, ARenewalIsNotPromisedWhenTheLeaseIsRevokedMeanwhile) {
  RunFor(kCheckpointInterval + absl::Seconds(1));
  HangDisks();
  EXPECT_EQ(KeepAlive(), std::nullopt);
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(kLease.value());
  bool revoked = false;
  cluster_.member(leader_).Propose(
      RequestKind::kLeaseRevoke, revoke.SerializeAsString(),
      [&](const absl::StatusOr<Applied>& applied) { revoked = applied.ok(); });
  cluster_.Run(1);
  EXPECT_FALSE(revoked);
  cluster_.FreeDisks();
  cluster_.Run(5);
  EXPECT_TRUE(revoked);
  EXPECT_EQ(renewed_, 0);
}

TEST_F(LeasesTest, OnlyAVotersRequestOfTheLeadersTermNeedsNoHeartbeats) {
  VirtualMember& leader = cluster_.member(leader_);
  const uint64_t term = leader.replica().node().term().value();
  const uint64_t voter = cluster_.member((leader_ + 1) % VirtualCluster::kMembers).id().value();
  cluster_.CutOff(leader_);
  const auto is_answered = [&](bool renews, uint64_t follower, uint64_t its_term) {
    pintlepb::PeerRequest request;
    request.mutable_leases()->set_renews(renews);
    request.mutable_leases()->add_ids(kLease.value());
    request.mutable_leases()->set_follower(follower);
    request.mutable_leases()->set_term(its_term);
    const auto answered = std::make_shared<bool>(false);
    leader.peer_handler().OnRequest(request, [answered](const pintlepb::PeerResponse& response) {
      *answered = response.leases().leases(0).ttl_seconds() > 0;
    });
    leader.ConnectTo(raft::MemberId(voter));  // a turn of its loop, without a tick
    return *answered;
  };
  for (const bool renews : {true, false}) {
    EXPECT_TRUE(is_answered(renews, voter, term));
    for (const uint64_t other_term : {uint64_t{0}, term - 1, term + 1})
      EXPECT_FALSE(is_answered(renews, voter, other_term));
    for (const uint64_t no_second_voter : {uint64_t{0}, uint64_t{99}, leader.id().value()})
      EXPECT_FALSE(is_answered(renews, no_second_voter, term));
  }
}

// Until its revocation is applied it is told as a lease that has nothing left.
TEST_F(LeasesTest, AnExpiredLeaseIsToldUntilItIsRevoked) {
  RunFor(kTtl - absl::Seconds(1));
  HangDisks();
  RunFor(absl::Milliseconds(2500));
  LeaseTime time = TimeToLive();
  EXPECT_EQ(time.granted_ttl_seconds, 120);
  EXPECT_LE(time.ttl_seconds, 0);
  EXPECT_EQ(KeepAlive(), std::nullopt) << "the next leader could still renew it";
  cluster_.FreeDisks();
  cluster_.Run(5);
  EXPECT_EQ(renewed_, 0);
  time = TimeToLive();
  EXPECT_EQ(time.granted_ttl_seconds, 0);
  EXPECT_EQ(time.ttl_seconds, -1);
}

TEST_F(LeasesTest, BatchAfterCheckpointsIsKeptByTheNextLeader) {
  std::vector<kv::LeaseId> ids = {kv::LeaseId(-1)};  // unknown
  for (int64_t id = 100; id < 1200; ++id) {          // more than one log entry renews
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(id);
    grant.set_ttl(absl::ToInt64Seconds(kTtl));
    cluster_.member(leader_).Propose(RequestKind::kLeaseGrant, grant.SerializeAsString(),
                                     [](const auto&) {});
    ids.emplace_back(id);
  }
  ids.push_back(kLease);
  RunFor(kCheckpointInterval + absl::Seconds(1));
  std::vector<int64_t> ttls;
  cluster_.member(leader_).RenewLeases(ids, [&](const auto& result) {
    ASSERT_TRUE(result.ok()) << result.status();
    ttls = *result;
  });
  cluster_.Run(3);
  std::vector<int64_t> expected(ids.size(), 120);
  expected[0] = 0;
  EXPECT_EQ(ttls, expected);
  ChangeLeaders();
  EXPECT_GE(TimeToLive().ttl_seconds, 120);
}

}  // namespace
}  // namespace pintle::server::replica
