// The peer protocol's messages in both versions. The samples of protocol 2 are bodies of frames
// that release 1.2.0 (80c55c04) and, where that is said, 1.1.0 (e7457e30) have sent.
#include "server/replica/peers/peer_codec.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <variant>

#include "absl/strings/escaping.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/raft_codec.h"
#include "server/replica/previous_release/peer_protocol.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {
namespace {

using pintlepb::PeerMessage;
using pintlepb::PeerRequest;
using pintlepb::PeerResponse;

constexpr FrameKind kOldHello{1};
constexpr FrameKind kOldHelloOk{2};
constexpr FrameKind kOldRefusal{3};
constexpr FrameKind kOldQuestion{7};
constexpr FrameKind kOldAnswer{8};
constexpr FrameKind kOldMembersAnswer{10};

constexpr uint64_t kSampleCluster = 0x84ab2a5350bf6bbc;
constexpr uint64_t kSampleMember = 0x0ed2bc3d9e5ffaf5;
constexpr char kSampleHello[] =
    "50494e544c5052530100000002000000bc6bbf50532aab84f5fa5f9e3dbcd20e7f03c215de9937e37dae1878e26f"
    "60c88cd201761d3f7ade050000000100000016000000687474703a2f2f3132372e302e302e313a32333133370000"
    "00000000000001000000000000006a08bcd7fd85b5cacad5840110f5f5fff2d987afe90e1a026d32221668747470"
    "3a2f2f3132372e302e302e313a323331333728fddce2c0a7fc9bb0c801308ca587b0d7e38fbdde013a0228014020"
    "480150f5f5fff2d987afe90e50ff8688aee1bbe69be30178138a0101008a35c2dd329466a100";
constexpr char kSampleTimelineStatus[] =
    "08bcd7fd85b5cacad5840110f5f5fff2d987afe90e1a026d322216687474703a2f2f3132372e302e302e313a3233"
    "31333728fddce2c0a7fc9bb0c801308ca587b0d7e38fbdde013a0d08bcd7fd85b5cacad584012801403d480150f5"
    "f5fff2d987afe90e50ff8688aee1bbe69be30158ce08606678ea078a01090101010401d0b3e3be";
constexpr char kSampleMembers[] =
    "bc6bbf50532aab840800000000000000010400000003000000f5fa5f9e3dbcd20e0000000000000000007dae1878"
    "e26f60c88cd201761d3f7ade00000000020000006d320100000016000000687474703a2f2f3132372e302e302e31"
    "3a32333133370100000016000000687474703a2f2f3132372e302e302e313a3233313333bf802de6afe4bc120100"
    "000000000000000000000000000000000000000000000000000000000000000100000012000000687474703a2f2f"
    "3132372e302e302e313a31000000007f03c215de9937e3000000000000000000226213d736efb502c1605895121f"
    "1f7600000000020000006d310100000016000000687474703a2f2f3132372e302e302e313a323331333601000000"
    "16000000687474703a2f2f3132372e302e302e313a323331333000000000";
// With two content hashes, from a member with --avoid-leadership.
constexpr char kSampleReport[] =
    "0301f5fa5f9e3dbcd20e0004020600000000000000717574b6ccf49b440209000000000000002b1666d1651a3443"
    "01000000000000000000000000000000000200000000000000000000000000000000";
constexpr char kHelloOfRelease110[] =
    "50494e544c505253010000000200000097b31493e92058446f4d852b331d31cf2b1a4501513ea1be7afba13844cd"
    "e1196b70aa2a2cead3aa050000000100000016000000687474703a2f2f3132372e302e302e313a32333134340000"
    "0000000000000100000000000000620897e7d298999d88ac4410ef9a95dcb2a6c798cf011a026d31221668747470"
    "3a2f2f3132372e302e302e313a323331343428faf687c5c3a8f3f01930ebe0a9d5c2c5fae9aa013a022801480150"
    "abb4948a90cacfd0be0150ef9a95dcb2a6c798cf01";

std::string Unhex(const std::string& hex) { return absl::HexStringToBytes(hex); }

Frame WholeFrameIn(const std::string& bytes) {
  Frame frame;
  EXPECT_EQ(TakeFrame(bytes, bytes.size(), frame), FrameCheck::kWhole);
  return frame;
}

std::string OldBodyOf(const PeerMessage& message) {
  const std::string bytes = EncodeFrame(message, previous_release::kPeerProtocol);
  return std::string(WholeFrameIn(bytes).body);
}

// Checks that it is also encoded as `hex`, which follows the question's number.
PeerRequest SampleQuestion(const std::string& hex) {
  PeerMessage message;
  EXPECT_TRUE(DecodeFrame({kOldQuestion, Unhex("0900000000000000" + hex)}, message));
  EXPECT_EQ(message.request().id(), 9U);
  EXPECT_EQ(OldBodyOf(message).substr(8), Unhex(hex));
  return message.request();
}

// Likewise, for the answer to `question`.
PeerResponse SampleAnswer(const PeerRequest& question, const std::string& hex) {
  PeerMessage asked;
  *asked.mutable_request() = question;
  PeerMessage message;
  EXPECT_TRUE(DecodeFrame({kOldAnswer, OldBodyOf(asked).substr(0, 8) + Unhex(hex)}, message));
  EXPECT_EQ(OldBodyOf(message), Unhex("0900000000000000" + hex));
  return message.response();
}

TEST(PeerProtocol2, TranslatesTheHandshake) {
  Hello hello;
  ASSERT_TRUE(DecodeHello({kOldHello, Unhex(kSampleHello)}, hello));
  EXPECT_EQ(hello.highest_version, 2U);
  EXPECT_EQ(hello.cluster_id, kSampleCluster);
  EXPECT_EQ(hello.from.value(), kSampleMember);
  EXPECT_EQ(hello.self.feature_level, 5U);
  EXPECT_EQ(hello.self.peer_urls, std::vector<std::string>{"http://127.0.0.1:23137"});
  EXPECT_EQ(hello.self.restored, kNotRestored);
  EXPECT_EQ(hello.timeline_status->name(), "m2");
  EXPECT_EQ(EncodeHello(hello), MakeFrame(kOldHello, Unhex(kSampleHello)));

  const std::string body =
      Unhex("02000000f5fa5f9e3dbcd20e7dae1878e26f60c88cd201761d3f7ade8a35c2dd329466a1");
  HelloOk accepted;
  ASSERT_TRUE(DecodeHelloOk({kOldHelloOk, body}, accepted));
  EXPECT_EQ(accepted.member, hello.from);
  EXPECT_EQ(accepted.data_dir, hello.self.data_dir);
  EXPECT_EQ(accepted.process, hello.process);
  EXPECT_EQ(EncodeHelloOk(accepted), MakeFrame(kOldHelloOk, body));
}

TEST(PeerProtocol2, TranslatesRefusals) {
  const auto decoded = [](const std::string& body) {
    HelloRefused refused;
    EXPECT_TRUE(DecodeHelloRefused({kOldRefusal, body}, refused));
    EXPECT_EQ(EncodeHelloRefused(refused, 2), MakeFrame(kOldRefusal, body));
    return refused;
  };
  EXPECT_EQ(decoded("\1removed").reason, Refusal::kRemoved);
  EXPECT_EQ(decoded("\3" + Unhex(kSampleTimelineStatus)).timeline_status->member(), kSampleMember);
  EXPECT_EQ(decoded("\5http://a:1 is the peer URL of member 2").listed_url, "http://a:1");
}

TEST(PeerProtocol2, TakesRelease110ForVersionOne) {
  Hello hello;
  ASSERT_TRUE(DecodeHello({kOldHello, Unhex(kHelloOfRelease110)}, hello));
  EXPECT_EQ(hello.highest_version, 1U);
  HelloOk accepted;
  ASSERT_TRUE(DecodeHelloOk(
      {kOldHelloOk, Unhex("020000002b1a4501513ea1be34f9821c8c866076d762a69b731f32a6")}, accepted));
  EXPECT_EQ(accepted.version, 1U);
  const std::string decision = "\3" + hello.timeline_status->SerializeAsString();
  HelloRefused refused;
  EXPECT_FALSE(DecodeHelloRefused({kOldRefusal, decision}, refused)) << "it must not be obeyed";
}

TEST(PeerProtocol2, TranslatesLeases) {
  const PeerRequest renewal = SampleQuestion("01010700000000000000");
  EXPECT_TRUE(renewal.leases().renews());
  EXPECT_EQ(renewal.leases().ids().at(0), 7);
  EXPECT_FALSE(SampleQuestion("01020700000000000000").leases().renews());
  const PeerResponse response = SampleAnswer(renewal, "013b000000000000003c00000000000000");
  const pintlepb::LeaseResponse::Lease& lease = response.leases().leases().at(0);
  EXPECT_TRUE(lease.is_leader());
  EXPECT_EQ(lease.ttl_seconds(), 59);
  EXPECT_EQ(lease.granted_ttl_seconds(), 60);
}

TEST(PeerProtocol2, TranslatesMemberChanges) {
  const PeerRequest request = SampleQuestion(
      "0201bf802de6afe4bc120100000000000000000100000012000000687474703a2f2f3132372e302e302e313a31");
  EXPECT_EQ(request.member_change().kind(), pintlepb::MemberChange::ADD);
  EXPECT_TRUE(request.member_change().learner());
  EXPECT_TRUE(SampleAnswer(request, "00000000").has_member_change());
  const PeerResponse rejected = SampleAnswer(
      request, "09000000657463647365727665723a206d656d62657220494420616c7265616479206578697374");
  EXPECT_EQ(rejected.member_change().code(), 9U);
  EXPECT_EQ(rejected.member_change().message(), "etcdserver: member ID already exist");
}

TEST(PeerProtocol2, TurnsAReportsMarksIntoFields) {
  const PeerRequest request = SampleQuestion(kSampleReport);
  EXPECT_EQ(request.status().member(), kSampleMember);
  EXPECT_TRUE(request.status().avoids_leadership());
  EXPECT_EQ(request.status().chain_hashes_size(), 0);
  ASSERT_EQ(request.status().content_hashes_size(), 2);
  EXPECT_EQ(request.status().content_hashes(1).index(), 9U);
  EXPECT_EQ(request.status().content_hashes(1).hash(), 0x43341a65d166162bU);
  EXPECT_EQ(SampleAnswer(request, "").body_case(), PeerResponse::BODY_NOT_SET);
  EXPECT_TRUE(SampleQuestion("0301f5fa5f9e3dbcd20e0100").status().disk_is_full());
  EXPECT_TRUE(SampleQuestion("0301f5fa5f9e3dbcd20e0200").status().keeps_alarm());
  EXPECT_EQ(SampleQuestion("0363f5fa5f9e3dbcd20e0600000000000000").check_notice().index(), 6U);
}

// The files `standing` and `meeting` hold the same bytes.
TEST(PeerProtocol2, HasTheSameTimelineStatus) {
  const PeerRequest request = SampleQuestion(std::string("0373") + kSampleTimelineStatus);
  TimelineStatus timeline_status;
  ASSERT_TRUE(
      FromProto(SampleAnswer(request, kSampleTimelineStatus).timeline_status(), timeline_status));
  EXPECT_EQ(timeline_status.timeline.id, kSampleCluster);
  EXPECT_TRUE(timeline_status.is_complete && timeline_status.in_step && !timeline_status.is_alone);
  EXPECT_EQ(timeline_status.voters.size(), 2U);
  EXPECT_EQ(timeline_status.age, absl::Milliseconds(1002));
  EXPECT_EQ(timeline_status.history.last().index, raft::Index(5));
  EXPECT_EQ(TimelineStatusLine(timeline_status), kSampleTimelineStatus);
}

TEST(PeerProtocol2, TranslatesActivityAndRecords) {
  EXPECT_EQ(SampleAnswer(SampleQuestion("0361"), "7b7d").activity_json(), "{}");
  const PeerRequest request = SampleQuestion("0372090402000301");
  EXPECT_EQ(request.records().compacted(), 4);
  EXPECT_EQ(request.records().spans().at(0).last_sub(), 1);
  const PeerResponse response = SampleAnswer(request, "01020304050106070600050a016b1806");
  EXPECT_EQ(response.records().hash_at_requested_index(), 5U);
  EXPECT_EQ(response.records().through_sub(), 7);
  EXPECT_EQ(response.records().records().at(0).pair(), Unhex("0a016b1806"));
}

TEST(PeerProtocol2, IsTheMemberListsUnlessTheRequestNamesAVersion) {
  MemberListResponse response;
  ASSERT_TRUE(DecodeMemberListResponse({kOldMembersAnswer, Unhex(kSampleMembers)}, response));
  const std::string request = EncodeMemberListRequest();
  const std::string typed = EncodeMemberListResponse(response, WholeFrameIn(request).body);
  EXPECT_EQ(WholeFrameIn(typed).kind, FrameKind::kPeerMessage);
  ASSERT_TRUE(DecodeMemberListResponse(WholeFrameIn(typed), response));
  EXPECT_EQ(response.facts.value().cluster_id, kSampleCluster);
  EXPECT_EQ(response.facts.value().list.members.size(), 3U);
  EXPECT_EQ(EncodeMemberListResponse(response, ""),
            MakeFrame(kOldMembersAnswer, Unhex(kSampleMembers)));
  EXPECT_EQ(EncodeMemberListResponse({.has_no_data = true}, ""), MakeFrame(kOldMembersAnswer, ""));
  ASSERT_TRUE(DecodeMemberListResponse({kOldMembersAnswer, ""}, response));
  EXPECT_FALSE(response.facts || response.has_no_data);
}

TEST(PeerProtocol2, RepeatsAFlagInAnAppendEntriesResponse) {
  const std::string sample = Unhex(
      "f5fa5f9e3dbcd20e7f03c215de9937e3010000000000000003000100000000000000000000000000000000000000"
      "0000000000000000000000000000");
  std::string copy;
  raft::Message message;
  ASSERT_TRUE(DecodeMessage(previous_release::WithoutRepeatedFlag(sample, copy), message));
  auto& response = std::get<raft::AppendEntriesResponse>(message.body);
  EXPECT_EQ(response.match_index, raft::Index(1));
  response.needs_snapshot = true;
  std::string bytes;
  EncodeMessage(message, bytes);
  previous_release::AddRepeatedFlag(message, bytes);
  EXPECT_EQ(bytes, sample.substr(0, sample.size() - 1) + '\1');
}

TEST(PeerCodec, AHelloComesBackInProtocolThree) {
  Hello hello;
  ASSERT_TRUE(DecodeHello({kOldHello, Unhex(kSampleHello)}, hello));
  hello.lowest_version = 3;
  const std::string typed = EncodeHello(hello);
  EXPECT_EQ(WholeFrameIn(typed).kind, FrameKind::kPeerMessage);
  Hello received;
  ASSERT_TRUE(DecodeHello(WholeFrameIn(typed), received));
  received.lowest_version = 1;
  EXPECT_EQ(EncodeHello(received), MakeFrame(kOldHello, Unhex(kSampleHello)));
}

TEST(PeerCodec, RejectsAListThatIsOneBeyondItsLimit) {
  const auto check = [](int limit, const auto& add) {
    PeerMessage message;
    for (int count = 1; count <= limit + 1; ++count) {
      add(message);
      if (count < limit) continue;
      for (const uint32_t version : {kLowestPeerProtocol, kHighestPeerProtocol}) {
        PeerMessage received;
        const std::string bytes = EncodeFrame(message, version);
        EXPECT_EQ(DecodeFrame(WholeFrameIn(bytes), received), count == limit) << limit;
      }
    }
  };
  check(16, [](PeerMessage& m) { m.mutable_hello()->add_peer_urls("http://a:1"); });
  check(16, [](PeerMessage& m) {
    m.mutable_request()->mutable_status()->add_chain_hashes()->set_index(1);
  });
  check(4096, [](PeerMessage& m) { m.mutable_request()->mutable_leases()->add_ids(1); });
  check(4096, [](PeerMessage& m) {
    m.mutable_response()->set_id(PeerRequest::kLeases);  // so protocol 2 tells what is answered
    m.mutable_response()->mutable_leases()->add_leases();
  });
}

TEST(PeerCodec, OnlyTheLastRecordOfAPageMayBeLarge) {
  constexpr size_t kLargeBytes = size_t{3} << 20;
  const auto check = [](bool is_valid, const PeerMessage& message) {
    for (const uint32_t version : {kLowestPeerProtocol, kHighestPeerProtocol}) {
      PeerMessage received;
      const std::string bytes = EncodeFrame(message, version);
      EXPECT_EQ(DecodeFrame(WholeFrameIn(bytes), received), is_valid) << version;
    }
  };
  PeerMessage message;
  message.mutable_response()->set_id(PeerRequest::kRecords);
  pintlepb::RecordResponse& page = *message.mutable_response()->mutable_records();
  for (int i = 0; i < 16'000; ++i) page.add_records()->set_pair("small");
  page.add_records()->set_pair(std::string(kLargeBytes, 'x'));
  check(true, message);
  for (int i = 0; i < 100'000; ++i) page.add_records();
  check(false, message);
  message.mutable_request()->mutable_timeline_status()->set_name(std::string(kLargeBytes, 'x'));
  check(false, message);
}

// For the sanitizers, too.
TEST(PeerCodec, RejectsOrDecodesDamagedBodies) {
  const std::vector<std::string> samples{Unhex(kSampleHello), Unhex(kSampleMembers),
                                         Unhex(std::string("0900000000000000") + kSampleReport),
                                         Unhex("080900000000000001020304050106070600050a016b1806")};
  std::mt19937 random(1);
  int decoded = 0;
  constexpr int kRounds = 20'000;
  for (int round = 0; round < kRounds; ++round) {
    std::string body = samples[random() % samples.size()];
    body[random() % body.size()] = static_cast<char>(random());
    if (random() % 2 == 0) body.resize(random() % body.size());
    PeerMessage message;
    if (DecodeFrame({static_cast<FrameKind>(random() % 13), body}, message)) ++decoded;
  }
  EXPECT_GT(decoded, 0);
  EXPECT_LT(decoded, kRounds / 2);
}

}  // namespace
}  // namespace pintle::server::replica
