// The peer protocol's messages. The samples of fixed hellos are bodies of frames that release 1.2.0
// (80c55c04) and, where that is said, 1.1.0 (e7457e30) have sent.
#include "server/replica/peers/peer_codec.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "absl/strings/escaping.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/replica/timelines/timeline_status_codec.h"

namespace pintle::server::replica {
namespace {

using pintlepb::PeerMessage;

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

// Release 1.3.0 writes the layout of 1.2.0, but offers protocol 3.
std::string FixedHelloOfRelease130() {
  constexpr size_t kHighestVersionOffset = 12;
  std::string body = Unhex(kSampleHello);
  body[kHighestVersionOffset] = 3;
  return body;
}

void ExpectSampleHello(const Hello& hello) {
  EXPECT_EQ(hello.highest_version, 3U);
  EXPECT_EQ(hello.cluster_id, kSampleCluster);
  EXPECT_EQ(hello.from.value(), kSampleMember);
  EXPECT_EQ(hello.to.value(), 0xe33799de15c2037fU);
  EXPECT_EQ(hello.self.data_dir, (storage::DataDirId{0xc8606fe27818ae7d, 0xde7a3f1d7601d28c}));
  EXPECT_EQ(hello.self.feature_level, 5U);
  EXPECT_EQ(hello.self.peer_urls, std::vector<std::string>{"http://127.0.0.1:23137"});
  EXPECT_EQ(hello.self.restored, kNotRestored);
  EXPECT_EQ(hello.timeline_status->name(), "m2");
  EXPECT_EQ(hello.process, ProcessId(0xa1669432ddc2358a));
  EXPECT_FALSE(hello.is_check);
}

TEST(PeerCodec, ReadsTheFixedHelloOfRelease130) {
  std::string body = FixedHelloOfRelease130();
  Hello hello;
  ASSERT_TRUE(DecodeHello({FrameKind::kFixedHello, body}, hello));
  ExpectSampleHello(hello);
  body.back() = 1;
  ASSERT_TRUE(DecodeHello({FrameKind::kFixedHello, body}, hello));
  EXPECT_TRUE(hello.is_check);
  for (body.pop_back(); !body.empty(); body.pop_back())
    EXPECT_FALSE(DecodeHello({FrameKind::kFixedHello, body}, hello)) << body.size();
}

TEST(PeerCodec, ReadsEnoughOfAnOlderHelloToRejectIt) {
  for (const auto& [sample, member] :
       {std::pair<const char*, uint64_t>(kSampleHello, kSampleMember),
        std::pair<const char*, uint64_t>(kHelloOfRelease110, 0xcf311d332b854d6f)}) {
    Hello hello;
    ASSERT_TRUE(DecodeHello({FrameKind::kFixedHello, Unhex(sample)}, hello));
    EXPECT_LT(hello.highest_version, kLowestPeerProtocol);
    EXPECT_EQ(hello.from.value(), member);
  }
}

TEST(PeerCodec, WritesAHelloOnlyAsAMessage) {
  Hello hello;
  ASSERT_TRUE(DecodeHello({FrameKind::kFixedHello, FixedHelloOfRelease130()}, hello));
  const std::string typed = EncodeHello(hello);
  EXPECT_EQ(WholeFrameIn(typed).kind, FrameKind::kPeerMessage);
  Hello received;
  ASSERT_TRUE(DecodeHello(WholeFrameIn(typed), received));
  ExpectSampleHello(received);
}

// The files `standing` and `meeting` of release 1.2.0 hold these bytes.
TEST(PeerCodec, ReadsTheTimelineStatusOfRelease120) {
  pintlepb::TimelineStatus message;
  ASSERT_TRUE(message.ParseFromString(Unhex(kSampleTimelineStatus)));
  TimelineStatus status;
  ASSERT_TRUE(FromProto(message, status));
  EXPECT_EQ(status.timeline.id, kSampleCluster);
  EXPECT_EQ(status.voters.size(), 2U);
  EXPECT_EQ(status.age, absl::Milliseconds(1002));
}

TEST(PeerCodec, RejectsAListThatIsOneBeyondItsLimit) {
  const auto check = [](int limit, const auto& add) {
    PeerMessage message;
    for (int count = 1; count <= limit + 1; ++count) {
      add(message);
      if (count < limit) continue;
      PeerMessage received;
      const std::string bytes = EncodeFrame(message);
      EXPECT_EQ(DecodeFrame(WholeFrameIn(bytes), received), count == limit) << limit;
    }
  };
  check(16, [](PeerMessage& m) { m.mutable_hello()->add_peer_urls("http://a:1"); });
  check(16, [](PeerMessage& m) {
    m.mutable_request()->mutable_status()->add_chain_hashes()->set_index(1);
  });
  check(4096, [](PeerMessage& m) { m.mutable_request()->mutable_leases()->add_ids(1); });
  check(4096, [](PeerMessage& m) { m.mutable_response()->mutable_leases()->add_leases(); });
}

TEST(PeerCodec, OnlyTheLastRecordOfAPageMayBeLarge) {
  constexpr size_t kLargeBytes = size_t{3} << 20;
  const auto check = [](bool is_valid, const PeerMessage& message) {
    PeerMessage received;
    const std::string bytes = EncodeFrame(message);
    EXPECT_EQ(DecodeFrame(WholeFrameIn(bytes), received), is_valid);
  };
  PeerMessage message;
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
  Hello hello;
  ASSERT_TRUE(DecodeHello({FrameKind::kFixedHello, FixedHelloOfRelease130()}, hello));
  const std::vector<std::string> samples{FixedHelloOfRelease130(),
                                         EncodeHello(hello).substr(kFrameHeadBytes + 1)};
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
