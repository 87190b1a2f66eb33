// Data below the lowest feature level rises with its first leader, and is not served before that.
// The test plays member 3, an earlier release that leads the first term and founds the cluster.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "raft/membership.h"
#include "server/replica/codec/downgrade_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/membership/fixed_layouts.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {
namespace {

class OldDataTest : public testing::TestWithParam<uint32_t> {
 protected:
  // Members 1 and 2 get the log of a held cluster, and have yet to apply it.
  void SetUp() override {
    cluster_.Crash(2);
    for (const size_t place : {0, 1}) {
      VirtualMember& member = cluster_.member(place);
      member.Receive(OldLogFor(member));
      member.WriteLog();
      member.TakeMessages();
    }
  }

  static raft::Message OldLogFor(const VirtualMember& member) {
    const raft::RawNode& node = member.replica().node();
    const raft::Term term = node.term() + 1;
    raft::AppendEntries append{.previous = node.last_entry(), .commit_index = {}, .entries = {}};
    const auto add = [&](raft::EntryKind kind, raft::Payload payload) {
      append.commit_index = append.previous.index + append.entries.size() + 1;
      append.entries.push_back(
          {.id = {term, append.commit_index}, .kind = kind, .payload = std::move(payload)});
    };
    const std::string list = EncodeFixedMemberList(
        {.members = {{.id = 1}, {.id = 2}, {.id = 3}}, .feature_level = GetParam()});
    add(raft::EntryKind::kNoOp, nullptr);
    add(raft::EntryKind::kConfChange,
        raft::Payload(raft::EncodeConfChange(
            node.conf_state(), *EncodeProposal(1, RequestKind::kFirstMembers, list))));
    add(raft::EntryKind::kNormal,
        EncodeProposal(2, RequestKind::kDowngrade, EncodeDowngrade("3.6.0")));
    return {.from = raft::MemberId(3), .to = member.id(), .term = term, .body = std::move(append)};
  }

  // Returns whether the member has asked its leader for the rise meanwhile.
  static bool RunAlone(VirtualMember& member, int ticks) {
    bool has_forwarded_rise = false;
    const auto is_rise = [](const raft::Payload& payload) {
      return IsProposalOf(RequestKind::kFeatureLevelRise, *payload);
    };
    for (int tick = 0; tick < ticks; ++tick) {
      member.Tick();
      while (member.WriteLog() || member.ApplyBatch())
        EXPECT_TRUE(member.whole().feature_level() == kLowestFeatureLevel || !Serves(member));
      for (const raft::Message& message : member.TakeMessages()) {
        if (const auto* forwarded = std::get_if<raft::ForwardedProposal>(&message.body))
          has_forwarded_rise |= std::ranges::any_of(forwarded->payloads, is_rise);
      }
    }
    return has_forwarded_rise;
  }

  static bool Serves(const VirtualMember& member) { return member.whole().Serves(Access::kKeys); }

  static void ExpectRisen(const VirtualMember& member) {
    EXPECT_EQ(member.whole().feature_level(), kLowestFeatureLevel);
    EXPECT_EQ(member.whole().downgrade_target(), "3.6.0") << "it holds the next level";
    EXPECT_FALSE(member.whole().epochs().empty());
    EXPECT_TRUE(Serves(member));
  }

  VirtualCluster cluster_{1};
};

TEST_P(OldDataTest, RisesWithItsFirstLeaderDespiteAHoldAndAMissingMember) {
  for (int tick = 0; tick < 100; ++tick) {
    cluster_.RunFor(absl::Milliseconds(100));
    const VirtualMember& member = cluster_.member(0);
    ASSERT_TRUE(member.whole().feature_level() == kLowestFeatureLevel || !Serves(member));
  }
  ExpectRisen(cluster_.member(0));
  ExpectRisen(cluster_.member(1));

  // The third member replays the old entries, and must store what the others did.
  cluster_.member(2).Start();
  cluster_.Put(0);
  cluster_.RunFor(absl::Seconds(10));
  ExpectRisen(cluster_.member(2));
  cluster_.CheckAgreement();
}

TEST_P(OldDataTest, ASoleVoterServesOnlyAfterTheRise) {
  VirtualMember& member = cluster_.member(0);
  member.Crash();
  member.ForceAlone();
  member.Start();
  for (int round = 0; round < 10; ++round) {
    member.PassTime(absl::Milliseconds(100));
    RunAlone(member, 3);
  }
  ExpectRisen(member);
}

TEST_P(OldDataTest, AFollowerAsksForTheRiseOnlyIfAQuorumCanApplyIt) {
  VirtualMember& member = cluster_.member(0);
  EXPECT_FALSE(RunAlone(member, 4));
  EXPECT_EQ(member.whole().feature_level(), GetParam());
  EXPECT_FALSE(Serves(member));
  member.SeePeers({{3, kFeatureLevel}});
  EXPECT_TRUE(RunAlone(member, 4));
}

INSTANTIATE_TEST_SUITE_P(Levels, OldDataTest, testing::Values(0U, 4U, 5U));

}  // namespace
}  // namespace pintle::server::replica
