// What members think of each other when they meet.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/replica/peers/peer_greeting.h"

namespace pintle::server::replica {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

TEST(ObjectionTo, WhoWasRestoredFromAnotherSnapshot) {
  const RestoreOrigin ours{.revision = 7, .hash = 0xaaaaaaaa00000000};
  const RestoreOrigin theirs{.revision = 5, .hash = 0xbbbbbbbb00000000};
  Hello hello{.from = raft::MemberId(0xb2), .to = raft::MemberId(0xa1), .self = {}};
  hello.self.restored = theirs;
  const auto refused = ObjectionTo(hello, {.restored = ours});
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->reason, Refusal::kOther) << "it may try again, once it is mended";
  EXPECT_THAT(
      refused->text,
      AllOf(HasSubstr("member b2 was restored from a snapshot of revision 5 (hash bbbbbbbb)"),
            HasSubstr("member a1 was restored from a snapshot of revision 7 (hash aaaaaaaa)"),
            HasSubstr("pintle snapshot restore")));
  EXPECT_FALSE(ObjectionTo(hello, {.restored = theirs}).has_value());
  EXPECT_FALSE(ObjectionTo(hello, {}).has_value()) << "who joined later was not restored";
  hello.self.restored = {};
  EXPECT_FALSE(ObjectionTo(hello, {.restored = ours}).has_value());
}

TEST(ObjectionTo, WhoBeganWithoutTheSnapshotOfTheOthers) {
  const RestoreOrigin ours{.revision = 7, .hash = 0xaaaaaaaa00000000};
  Hello hello{.from = raft::MemberId(0xb2), .to = raft::MemberId(0xa1), .self = {}};
  hello.self.restored = kNotRestored;
  const auto refused = ObjectionTo(hello, {.restored = ours});
  ASSERT_TRUE(refused.has_value());
  EXPECT_THAT(refused->text,
              HasSubstr("member b2 was not restored from a snapshot, member a1 was restored "
                        "from a snapshot of revision 7"));
  hello.self.restored = ours;
  EXPECT_TRUE(ObjectionTo(hello, {.restored = kNotRestored}).has_value());
  EXPECT_FALSE(ObjectionTo(hello, {}).has_value()) << "it joins, or its store is made anew";
  // Who has lost its data is told so: that ends it.
  hello.self = {.data_dir = {.high = 9}, .restored = kNotRestored};
  const PeerSet known{.peers = {{.id = hello.from, .data_dir = {.high = 8}}}, .restored = ours};
  EXPECT_EQ(ObjectionTo(hello, known)->reason, Refusal::kOtherDataDir);
}

}  // namespace
}  // namespace pintle::server::replica
