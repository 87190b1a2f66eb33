#include "server/replica/peers/peer_codec.h"

#include <memory>
#include <string>

#include "base/byte_codec.h"
#include "proto/parse.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/local_member.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/peers/fixed_hello.h"

namespace pintle::server::replica {
namespace {

using pintlepb::PeerMessage;

constexpr int kMaxHandshakeUrls = 16;
constexpr int kMaxStatusHashes = 16;
constexpr int kMaxLeases = LocalMember::kMaxRenewalBatch;
constexpr size_t kMaxMessageBytes = size_t{2} << 20;

std::string_view LastFieldOf(std::string_view message, uint32_t number) {
  std::string_view last;
  base::ByteReader reader(message);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == number) last = field.bytes;
  }
  return last;
}

// Parsed, a list of empty elements takes 70 times its size, so this is checked first. Only the last
// record of a page can be as large as a client's request, and a record has no lists.
bool IsSmallEnoughToParse(const Frame& frame) {
  if (frame.body.size() <= kMaxMessageBytes) return true;
  if (frame.kind != FrameKind::kPeerMessage) return false;
  const auto response = LastFieldOf(frame.body, PeerMessage::kResponseFieldNumber);
  const auto page = LastFieldOf(response, pintlepb::PeerResponse::kRecordsFieldNumber);
  const auto record = LastFieldOf(page, pintlepb::RecordResponse::kRecordsFieldNumber);
  return frame.body.size() - record.size() <= kMaxMessageBytes;
}

// Member lists, statuses and records have further limits, which their FromProto checks.
bool IsWithinLimits(const PeerMessage& message) {
  const pintlepb::PeerRequest& request = message.request();
  const pintlepb::MemberStatus& status = request.status();
  return message.hello().peer_urls_size() <= kMaxHandshakeUrls &&
         status.chain_hashes_size() + status.content_hashes_size() <= kMaxStatusHashes &&
         request.leases().ids_size() <= kMaxLeases &&
         message.response().leases().leases_size() <= kMaxLeases;
}

}  // namespace

std::string EncodeFrame(const PeerMessage& message) {
  return MakeFrame(FrameKind::kPeerMessage, message.SerializeAsString());
}

bool DecodeFrame(const Frame& frame, PeerMessage& message) {
  if (!IsSmallEnoughToParse(frame)) return false;
  const bool is_valid =
      frame.kind == FrameKind::kFixedHello
          ? DecodeFixedHello(frame.body, *message.mutable_hello())
          : frame.kind == FrameKind::kPeerMessage && proto::Parse(frame.body, message);
  return is_valid && IsWithinLimits(message);
}

std::string EncodeHello(const Hello& hello) {
  PeerMessage message;
  pintlepb::Hello& out = *message.mutable_hello();
  out.set_lowest_version(hello.lowest_version);
  out.set_highest_version(hello.highest_version);
  out.set_cluster_id(hello.cluster_id);
  out.set_from(hello.from.value());
  out.set_to(hello.to.value());
  out.set_data_dir_high(hello.self.data_dir.high);
  out.set_data_dir_low(hello.self.data_dir.low);
  out.set_feature_level(hello.self.feature_level);
  for (const std::string& url : hello.self.peer_urls) {
    if (out.peer_urls_size() < kMaxHandshakeUrls) out.add_peer_urls(url);
  }
  out.set_restored_revision(hello.self.restored.revision);
  out.set_restored_hash(hello.self.restored.hash);
  if (hello.timeline_status != nullptr) *out.mutable_timeline_status() = *hello.timeline_status;
  out.set_process(hello.process.value());
  out.set_is_check(hello.is_check);
  return EncodeFrame(message);
}

bool DecodeHello(const Frame& frame, Hello& hello) {
  PeerMessage message;
  if (!DecodeFrame(frame, message) || !message.has_hello()) return false;
  const pintlepb::Hello& in = message.hello();
  hello = {
      .lowest_version = in.lowest_version(),
      .highest_version = in.highest_version(),
      .cluster_id = in.cluster_id(),
      .from = raft::MemberId(in.from()),
      .to = raft::MemberId(in.to()),
      .self = {.data_dir = {.high = in.data_dir_high(), .low = in.data_dir_low()},
               .feature_level = in.feature_level(),
               .peer_urls = {in.peer_urls().begin(), in.peer_urls().end()},
               .restored = {.revision = in.restored_revision(), .hash = in.restored_hash()}},
      .timeline_status = std::make_shared<const pintlepb::TimelineStatus>(in.timeline_status()),
      .process = ProcessId(in.process()),
      .is_check = in.is_check()};
  return true;
}

std::string EncodeHelloOk(const HelloOk& accepted) {
  PeerMessage message;
  pintlepb::HelloAccepted& out = *message.mutable_accepted();
  out.set_version(accepted.version);
  out.set_member(accepted.member.value());
  out.set_data_dir_high(accepted.data_dir.high);
  out.set_data_dir_low(accepted.data_dir.low);
  out.set_process(accepted.process.value());
  return EncodeFrame(message);
}

bool DecodeHelloOk(const Frame& frame, HelloOk& accepted) {
  PeerMessage message;
  if (!DecodeFrame(frame, message) || !message.has_accepted()) return false;
  const pintlepb::HelloAccepted& in = message.accepted();
  accepted = {.version = in.version(),
              .member = raft::MemberId(in.member()),
              .data_dir = {.high = in.data_dir_high(), .low = in.data_dir_low()},
              .process = ProcessId(in.process())};
  return true;
}

std::string EncodeHelloRefused(const HelloRefused& refused) {
  PeerMessage message;
  pintlepb::HelloRefused& out = *message.mutable_refused();
  out.set_reason(static_cast<pintlepb::HelloRefused::Reason>(refused.reason));
  out.set_text(refused.text);
  if (refused.has_timeline_status()) *out.mutable_timeline_status() = *refused.timeline_status;
  out.set_listed_url(refused.listed_url);
  return EncodeFrame(message);
}

bool DecodeHelloRefused(const Frame& frame, HelloRefused& refused) {
  PeerMessage message;
  if (!DecodeFrame(frame, message) || !message.has_refused()) return false;
  const pintlepb::HelloRefused& in = message.refused();
  const bool is_known = pintlepb::HelloRefused::Reason_IsValid(in.reason());
  refused = {
      .reason = is_known ? static_cast<Refusal>(in.reason()) : Refusal::kOther,
      .text = in.text(),
      .timeline_status = std::make_shared<const pintlepb::TimelineStatus>(in.timeline_status()),
      .listed_url = in.listed_url()};
  return true;
}

std::string EncodeMemberListRequest() {
  pintlepb::MemberListRequest request;
  request.set_highest_version(kHighestPeerProtocol);
  return MakeFrame(FrameKind::kMemberListRequest, request.SerializeAsString());
}

std::string EncodeMemberListResponse(const MemberListResponse& response) {
  PeerMessage message;
  pintlepb::MemberListResponse& out = *message.mutable_member_list();
  out.set_has_no_data(response.has_no_data);
  out.set_token(response.token);
  if (response.facts) {
    ToProto(response.facts->list, *out.mutable_list());
    out.set_cluster_id(response.facts->cluster_id);
    out.set_applied_index(response.facts->applied.value());
  }
  return EncodeFrame(message);
}

bool DecodeMemberListResponse(const Frame& frame, MemberListResponse& response) {
  PeerMessage message;
  if (!DecodeFrame(frame, message) || !message.has_member_list()) return false;
  const pintlepb::MemberListResponse& in = message.member_list();
  response = {.has_no_data = in.has_no_data(), .token = in.token()};
  if (!in.has_list()) return true;
  response.facts = JoinFacts{in.cluster_id(), raft::Index(in.applied_index()), {}};
  return FromProto(in.list(), response.facts->list);
}

}  // namespace pintle::server::replica
