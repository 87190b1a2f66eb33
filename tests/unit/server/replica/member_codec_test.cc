// The bytes of replicated records and entries, which are hashed and so must never change. Those
// below level 6 come from the encoders of release 1.2.0, and the others from protoc --encode.
#include "server/replica/membership/member_codec.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "proto/pintle/state.pb.h"
#include "raft/membership.h"
#include "server/replica/author.h"
#include "server/replica/codec/downgrade_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/cluster_requests.h"

namespace pintle::server::replica {
namespace {

using Records = std::map<std::string, std::string>;

std::string HexOf(const std::string& bytes) { return absl::BytesToHexString(bytes); }

Records RecordsOf(const MemberList& list) {
  Records records;
  WriteMemberList(list, [&](std::string_view name, std::string bytes) {
    records[std::string(name)] = std::move(bytes);
  });
  return records;
}

absl::StatusOr<MemberList> ListIn(const Records& records) {
  return ReadMemberList([&](std::string_view name) -> absl::StatusOr<std::string> {
    const auto found = records.find(std::string(name));
    if (found == records.end()) return absl::NotFoundError("");
    return found->second;
  });
}

ClusterMember FullMember() {
  return {.id = UINT64_MAX,
          .name = "m\xff",
          .peer_urls = {"p", ""},
          .client_urls = {"", "c"},
          .is_learner = true,
          .promotes_itself = true,
          .replaces = 1,
          .data_dir = {2, 3},
          .feature_level = 5};
}

MemberChange FullChange() {
  return {.kind = MemberChange::Kind::kPromote,
          .id = 9,
          .peer_urls = {"u"},
          .learner = true,
          .replaces = 1};
}

MemberList FullList(uint32_t level) {
  return {.members = {{.id = 1}, FullMember()},
          .removed = {7, 5},
          .feature_level = level,
          .pending = MemberList::Pending{99, FullChange()}};
}

Timeline FullTimeline() {
  return {.id = UINT64_MAX,
          .kind = Timeline::Kind::kRecovered,
          .began = absl::FromUnixMillis(-2),
          .index = 300,
          .first_revision = int64_t{1} << 40,
          .ancestors = {{1, 2, 3, 4}, {}},
          .former_cluster = 6,
          .raises_revision = true,
          .dropped = {{.id = 8, .peer_urls = {"p"}}}};
}

Timeline OddTimeline() {
  Timeline timeline{.first_revision = 0, .ancestors = {{0, -1, 0, -1}}};
  timeline.ancestors.resize(9, {0, 0, 0, 0});
  return timeline;
}

TEST(MemberCodec, BelowLevel6TheBytesAreThoseOfRelease120) {
  const Records records = RecordsOf(FullList(4));
  EXPECT_EQ(records.size(), 1U);
  EXPECT_EQ(HexOf(records.at("members")),
            "01040000000200000001000000000000000000000000000000000000000000000000000000000000"
            "000000000000000000000000000000000000ffffffffffffffff0301000000000000000200000000"
            "000000030000000000000005000000020000006dff02000000010000007000000000020000000000"
            "00000100000063020000000700000000000000050000000000000063000000000000000409000000"
            "00000000010100000000000000010000000100000075");
  EXPECT_EQ(HexOf(RecordsOf({}).at("members")), "01000000000000000000000000");
  EXPECT_EQ(HexOf(TimelineRecord(FullTimeline(), 4)),
            "08ffffffffffffffffff01100118feffffffffffffffff0120ac0228808080808020320808011002"
            "18032004320410011801380640014a43010000000001000000080000000000000000000000000000"
            "00000000000000000000000000000000000000000000000000000100000001000000700000000000"
            "000000");
}

TEST(MemberCodec, FromLevel6OnTheListIsAMessageInARecordOfItsOwn) {
  const Records records = RecordsOf(FullList(6));
  EXPECT_EQ(records.at("members"), "see member_list");
  EXPECT_EQ(HexOf(records.at("member_list")),
            "08061209090100000000000000123809ffffffffffffffff12017012001801200129010000000000"
            "000032026dff3a003a016341020000000000000049030000000000000050051a1007000000000000"
            "000500000000000000221908041109000000000000001a0175200129010000000000000029630000"
            "0000000000");
  EXPECT_EQ(InitialMembersRequest(FullList(6)).body, records.at("member_list"));
  EXPECT_EQ(HexOf(MemberChangeRequest(FullChange()).body),
            "08041109000000000000001a01752001290100000000000000");
  EXPECT_EQ(HexOf(FeatureLevelRequest(6).body), "0806");
  EXPECT_EQ(HexOf(TimelineRecord(FullTimeline(), 6)),
            "08ffffffffffffffffff01100118feffffffffffffffff0120ac0228808080808020320808011002"
            "1803200432041001180138064001520c090800000000000000120170");
}

TEST(MemberCodec, OtherMessagesAreTheSameAtEveryLevel) {
  EXPECT_EQ(HexOf(EncodeAttributes({})), "12001a1000000000000000000000000000000000");
  EXPECT_EQ(HexOf(EncodeAttributes(FullMember())),
            "08ffffffffffffffffff0112090a026dff12001201631a1002000000000000000300000000000000"
            "2005");
  EXPECT_EQ(EncodeDowngrade(""), "");
  EXPECT_EQ(HexOf(EncodeDowngrade("3.6.0")), "08011205332e362e30");
  EXPECT_EQ(EncodeTimelineStart({}), "");
  EXPECT_EQ(HexOf(EncodeTimelineStart({UINT64_MAX, absl::FromUnixMillis(-2), 3, true, -1})),
            "08ffffffffffffffffff0110feffffffffffffffff011803200128ffffffffffffffffff01");
  for (const uint32_t level : {4, 6}) {
    EXPECT_EQ(HexOf(TimelineRecord({}, level)), "2801");
    EXPECT_EQ(HexOf(TimelineRecord(OddTimeline(), level)),
              "321610ffffffffffffffffff0120ffffffffffffffffff013200320032003200320032003200");
  }
}

void ExpectFullContent(uint32_t level, const ClusterRequest& members, const ClusterRequest& change,
                       const ClusterRequest& rise) {
  MemberList list;
  ASSERT_TRUE(DecodeInitialMembers(members, list));
  EXPECT_EQ(RecordsOf(list), RecordsOf(FullList(level)));
  EXPECT_EQ(RecordsOf(ListIn(RecordsOf(list)).value()), RecordsOf(list));
  MemberChange decoded;
  ASSERT_TRUE(DecodeMemberChange(change, decoded));
  EXPECT_EQ(MemberChangeRequest(decoded).body, MemberChangeRequest(FullChange()).body);
  uint32_t raised = 0;
  ASSERT_TRUE(DecodeFeatureLevel(rise, raised));
  EXPECT_EQ(raised, level);
  Timeline timeline;
  ASSERT_TRUE(DecodeTimeline(TimelineRecord(FullTimeline(), level), timeline));
  EXPECT_EQ(EncodeTimeline(timeline), EncodeTimeline(FullTimeline()));
}

TEST(MemberCodec, ReadsTheEntriesOfRelease120) {
  std::string change =
      absl::HexStringToBytes("040900000000000000010100000000000000010000000100000075");
  ExpectFullContent(4, {RequestKind{200}, RecordsOf(FullList(4)).at("members")},
                    {RequestKind{201}, change},
                    {RequestKind{202}, absl::HexStringToBytes("04000000")});
  for (const char kind : {'\0', '\5'}) {
    change[0] = kind;
    MemberChange decoded;
    EXPECT_FALSE(DecodeMemberChange({RequestKind::kMemberChange, change}, decoded));
  }
}

TEST(MemberCodec, ReadsTheEntriesThatItWrites) {
  EXPECT_EQ(InitialMembersRequest({}).kind, RequestKind{205});
  EXPECT_EQ(MemberChangeRequest({}).kind, RequestKind{206});
  EXPECT_EQ(FeatureLevelRequest(6).kind, RequestKind{207});
  ExpectFullContent(6, InitialMembersRequest(FullList(6)), MemberChangeRequest(FullChange()),
                    FeatureLevelRequest(6));
  for (const int kind : {0, 5}) {
    MemberChange change{.kind = static_cast<MemberChange::Kind>(kind)};
    EXPECT_FALSE(DecodeMemberChange(MemberChangeRequest(change), change));
  }
}

TEST(MemberCodec, BothFormatsHaveTheSameLimits) {
  for (const uint32_t level : {4, 6}) {
    for (const size_t excess : {0, 1}) {
      const std::vector<std::string> urls(64 + excess);
      const std::vector<ClusterMember> members(raft::kMaxMembers + excess);
      for (MemberList list :
           {MemberList{.members = members}, MemberList{.members = {{.peer_urls = urls}}},
            MemberList{.members = {{.client_urls = urls}}},
            MemberList{.removed = std::vector<uint64_t>(MemberList::kMaxRemoved + excess)},
            MemberList{.pending = MemberList::Pending{1, {.peer_urls = urls}}}}) {
        list.feature_level = level;
        EXPECT_EQ(ListIn(RecordsOf(list)).ok(), excess == 0);
      }
      Timeline timeline;
      EXPECT_EQ(DecodeTimeline(TimelineRecord({.dropped = members}, level), timeline), excess == 0);
    }
  }
}

TEST(MemberCodec, AnUnreadableListIsNeverTakenForAMissingOne) {
  EXPECT_TRUE(absl::IsNotFound(ListIn({}).status()));
  Records records = RecordsOf(FullList(6));
  records["member_list"].pop_back();
  EXPECT_TRUE(absl::IsDataLoss(ListIn(records).status()));
  records.erase("member_list");
  EXPECT_TRUE(absl::IsDataLoss(ListIn(records).status()));
}

TEST(ProposalCodec, ReadsTheNotesOfTheSchema) {
  pintlepb::RequestNotes author;
  author.set_author("alice\xff");
  pintlepb::RequestNotes unchecked;
  unchecked.set_unchecked(5);
  const raft::Payload payload = EncodeProposal(
      0, RequestKind::kTxn, author.SerializeAsString() + unchecked.SerializeAsString());
  DecodedProposal proposal;
  ASSERT_TRUE(DecodeProposal(*payload, proposal));
  EXPECT_EQ(TakeAuthorNote(proposal.body), "alice\xff");
  EXPECT_EQ(proposal.caller.unchecked, 5);
}

}  // namespace
}  // namespace pintle::server::replica
