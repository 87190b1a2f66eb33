#include "server/replica/previous_release/peer_protocol.h"

#include <string>
#include <string_view>
#include <variant>

#include "base/byte_codec.h"
#include "base/check.h"
#include "proto/parse.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/previous_release/fixed_layouts.h"

namespace pintle::server::replica::previous_release {
namespace {

using pintlepb::PeerMessage;
using pintlepb::PeerRequest;
using pintlepb::PeerResponse;
using Refused = pintlepb::HelloRefused;

enum OldFrameKind : uint8_t {
  kHello = 1,
  kHelloOk = 2,
  kHelloRefused = 3,
  kQuestion = 7,
  kAnswer = 8,
  kMembersAnswer = 10
};
enum Topic : uint8_t { kLeaseTopic = 1, kMemberChangeTopic = 2, kReportTopic = 3 };
// The first byte of a question on the reports' topic.
enum Tag : uint8_t {
  kReport = 1,
  kActivity = 'a',
  kNotice = 'c',
  kRecords = 'r',
  kTimelineStatus = 's'
};
enum HashKind : uint8_t { kChain = 1, kContent = 2 };

constexpr std::string_view kMagic = "PINTLPRS";
constexpr uint32_t kOlderProtocol = 1;
// An answer does not say what it is about, but repeats the question's number. So the lowest byte of
// that number is the kind of request.
constexpr int kRequestKindBits = 8;

// Past the end of the input, every field is 0 or empty, and ok() is false.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : reader_(bytes) {}

  uint8_t Byte() { return Bytes(1).append(1, '\0').front(); }
  uint32_t Fixed32() { return Take(&base::ByteReader::TakeFixed32); }
  uint64_t Fixed64() { return Take(&base::ByteReader::TakeFixed64); }
  int64_t Signed64() { return static_cast<int64_t>(Fixed64()); }
  uint64_t Varint() { return Take(&base::ByteReader::TakeVarint); }
  int64_t SignedVarint() { return static_cast<int64_t>(Varint()); }
  std::string Bytes(size_t count) {
    std::string_view bytes;
    return std::string(reader_.TakeBytes(count, bytes) ? bytes : "");
  }
  std::string Rest() { return Bytes(reader_.rest().size()); }

  bool ok() const { return reader_.ok(); }
  bool has_more() const { return ok() && !reader_.empty(); }

 private:
  template <typename Number>
  Number Take(bool (base::ByteReader::*take)(Number&)) {
    Number number = 0;
    return (reader_.*take)(number) ? number : 0;
  }

  base::ByteReader reader_;
};

void PutByte(std::string& out, int byte) { out.push_back(static_cast<char>(byte)); }

template <typename... Numbers>
void PutFixed64s(std::string& out, Numbers... numbers) {
  (base::AppendFixed64(out, static_cast<uint64_t>(numbers)), ...);
}

template <typename... Numbers>
void PutVarints(std::string& out, Numbers... numbers) {
  (base::AppendVarint(out, static_cast<uint64_t>(numbers)), ...);
}

void PutHello(std::string& out, const pintlepb::Hello& hello) {
  out += kMagic;
  base::AppendFixed32(out, hello.lowest_version());
  base::AppendFixed32(out, hello.highest_version());
  PutFixed64s(out, hello.cluster_id(), hello.from(), hello.to(), hello.data_dir_high(),
              hello.data_dir_low());
  base::AppendFixed32(out, hello.feature_level());
  base::AppendFixed32(out, static_cast<uint32_t>(hello.peer_urls_size()));
  for (const std::string& url : hello.peer_urls()) {
    base::AppendFixed32(out, static_cast<uint32_t>(url.size()));
    out += url;
  }
  PutFixed64s(out, hello.restored_revision(), hello.restored_hash());
  // Release 1.2.0 takes 4 KiB. A recovered member sends it hellos even after the level has risen.
  constexpr size_t kMaxTimelineStatusBytes = 3500;
  pintlepb::TimelineStatus timeline_status = hello.timeline_status();
  if (timeline_status.ByteSizeLong() > kMaxTimelineStatusBytes) timeline_status.clear_epochs();
  PutVarints(out, timeline_status.ByteSizeLong());
  out += timeline_status.SerializeAsString();
  PutFixed64s(out, hello.process());
  PutByte(out, hello.is_check() ? 1 : 0);
}

bool TakeHello(FieldReader& in, pintlepb::Hello& hello) {
  if (in.Bytes(kMagic.size()) != kMagic) return false;
  hello.set_lowest_version(in.Fixed32());
  hello.set_highest_version(in.Fixed32());
  hello.set_cluster_id(in.Fixed64());
  hello.set_from(in.Fixed64());
  if (!in.ok()) return false;
  hello.set_to(in.Fixed64());
  hello.set_data_dir_high(in.Fixed64());
  hello.set_data_dir_low(in.Fixed64());
  hello.set_feature_level(in.Fixed32());
  for (uint32_t urls = in.Fixed32(); urls > 0 && in.ok(); --urls)
    hello.add_peer_urls(in.Bytes(in.Fixed32()));
  hello.set_restored_revision(in.Signed64());
  hello.set_restored_hash(in.Fixed64());
  if (!proto::Parse(in.Bytes(in.Varint()), *hello.mutable_timeline_status())) return false;
  hello.set_process(in.Fixed64());
  hello.set_is_check((in.Byte() & 1) != 0);
  if (!in.ok()) hello.set_highest_version(kOlderProtocol);
  return true;
}

bool TakeHelloOk(FieldReader& in, pintlepb::HelloAccepted& accepted) {
  accepted.set_version(in.Fixed32());
  accepted.set_member(in.Fixed64());
  accepted.set_data_dir_high(in.Fixed64());
  accepted.set_data_dir_low(in.Fixed64());
  if (!in.ok()) return false;
  accepted.set_process(in.Fixed64());
  if (!in.ok()) accepted.set_version(kOlderProtocol);
  return true;
}

bool TakeRefusal(FieldReader& in, PeerMessage& message) {
  Refused& refused = *message.mutable_refused();
  refused.set_reason(static_cast<Refused::Reason>(in.Byte()));
  const std::string text = in.Rest();
  if (refused.reason() == Refused::MUST_YIELD || refused.reason() == Refused::PEER_YIELDS) {
    if (!proto::Parse(text, *refused.mutable_timeline_status())) return false;
    // The decision is one of release 1.1.0, with which no connection is possible on any timeline.
    if ((refused.timeline_status().flags() & pintlepb::TimelineStatus::HAS_AGE) == 0)
      message.mutable_accepted()->set_version(kOlderProtocol);
    return true;
  }
  refused.set_text(text);
  if (refused.reason() == Refused::CLONE) refused.set_listed_url(text.substr(0, text.find(' ')));
  return in.ok();
}

// Two flags travel as hashes at index 0. Without the second, release 1.2.0 takes the content hashes
// for those of release 1.0.0, which cannot outvote it.
void PutReport(std::string& out, const pintlepb::MemberStatus& status) {
  std::string hashes;
  const auto put = [&hashes](HashKind kind, const pintlepb::MemberStatus::Hash& hash) {
    PutByte(hashes, kind);
    PutFixed64s(hashes, hash.index(), hash.hash());
  };
  for (const auto& hash : status.content_hashes()) put(kContent, hash);
  for (const auto& hash : status.chain_hashes()) put(kChain, hash);
  if (status.avoids_leadership()) put(kChain, {});
  if (!status.content_hashes().empty()) put(kContent, {});
  constexpr size_t kHashBytes = 17;
  PutFixed64s(out, status.member());
  PutByte(out, (status.disk_is_full() ? 1 : 0) | (status.keeps_alarm() ? 2 : 0));
  PutByte(out, static_cast<int>(hashes.size() / kHashBytes));
  out += hashes;
}

bool TakeReport(FieldReader& in, pintlepb::MemberStatus& status) {
  status.set_member(in.Fixed64());
  const uint8_t flags = in.Byte();
  status.set_disk_is_full((flags & 1) != 0);
  status.set_keeps_alarm((flags & 2) != 0);
  for (int count = in.Byte(); count > 0; --count) {
    const uint8_t kind = in.Byte();
    pintlepb::MemberStatus::Hash hash;
    hash.set_index(in.Fixed64());
    hash.set_hash(in.Fixed64());
    if (kind != kChain && kind != kContent) return false;
    if (hash.index() != 0) {
      *(kind == kChain ? status.add_chain_hashes() : status.add_content_hashes()) = hash;
    } else if (kind == kChain) {
      status.set_avoids_leadership(true);
    }
  }
  return true;
}

void PutQuestion(std::string& out, const PeerRequest& request) {
  PutFixed64s(out, request.id() << kRequestKindBits | request.body_case());
  const auto begin = [&out](Topic topic, int first_byte) {
    PutByte(out, topic);
    PutByte(out, first_byte);
  };
  if (request.has_leases()) {
    begin(kLeaseTopic, request.leases().renews() ? 1 : 2);
    for (const int64_t id : request.leases().ids()) PutFixed64s(out, id);
  } else if (request.has_member_change()) {
    PutByte(out, kMemberChangeTopic);
    if (MemberChange change; FromProto(request.member_change(), change))
      out += EncodeFixedMemberChange(change);
  } else if (request.has_status()) {
    begin(kReportTopic, kReport);
    PutReport(out, request.status());
  } else if (request.has_check_notice()) {
    begin(kReportTopic, kNotice);
    PutFixed64s(out, request.check_notice().member(), request.check_notice().index());
  } else if (request.has_timeline_status()) {
    begin(kReportTopic, kTimelineStatus);
    out += request.timeline_status().SerializeAsString();
  } else if (request.has_activity()) {
    begin(kReportTopic, kActivity);
  } else if (request.has_records()) {
    begin(kReportTopic, kRecords);
    PutVarints(out, request.records().index(), request.records().compacted());
    for (const auto& span : request.records().spans())
      PutVarints(out, span.first_main(), span.first_sub(), span.last_main(), span.last_sub());
  } else {
    PutByte(out, 0);  // release 1.2.0 ignores an unknown topic
  }
}

void TakeRecordRequest(FieldReader& in, pintlepb::RecordRequest& request) {
  request.set_index(in.Varint());
  request.set_compacted(in.SignedVarint());
  while (in.has_more()) {
    auto& span = *request.add_spans();
    span.set_first_main(in.SignedVarint());
    span.set_first_sub(in.SignedVarint());
    span.set_last_main(in.SignedVarint());
    span.set_last_sub(in.SignedVarint());
  }
}

bool TakeQuestion(FieldReader& in, PeerRequest& request) {
  request.set_id(in.Fixed64());
  const uint8_t topic = in.Byte();
  if (topic == kMemberChangeTopic) {
    MemberChange change;
    if (DecodeFixedMemberChange(in.Rest(), change))
      ToProto(change, *request.mutable_member_change());
    return true;  // without a body it gets no response, as in release 1.2.0
  }
  const uint8_t first_byte = in.Byte();
  if (topic == kLeaseTopic) {
    request.mutable_leases()->set_renews(first_byte == 1);
    while (in.has_more()) request.mutable_leases()->add_ids(in.Signed64());
    return first_byte == 1 || first_byte == 2;
  }
  if (topic != kReportTopic) return false;
  if (first_byte == kReport) return TakeReport(in, *request.mutable_status());
  if (first_byte == kTimelineStatus)
    return proto::Parse(in.Rest(), *request.mutable_timeline_status());
  if (first_byte == kActivity) request.mutable_activity();
  if (first_byte == kRecords) TakeRecordRequest(in, *request.mutable_records());
  if (first_byte == kNotice) {
    request.mutable_check_notice()->set_member(in.Fixed64());
    request.mutable_check_notice()->set_index(in.Fixed64());
  }
  return request.body_case() != PeerRequest::BODY_NOT_SET;
}

// Release 1.2.0 batches its lease questions only once a renewal's answer has had a granted TTL.
void PutAnswer(std::string& out, const PeerResponse& response) {
  PutFixed64s(out, response.id());
  if (response.has_leases()) {
    for (const auto& lease : response.leases().leases()) {
      PutByte(out, lease.is_leader() ? 1 : 0);
      PutFixed64s(out, lease.ttl_seconds(), lease.granted_ttl_seconds());
    }
  } else if (response.has_member_change()) {
    base::AppendFixed32(out, response.member_change().code());
    out += response.member_change().message();
  } else if (response.has_timeline_status()) {
    out += response.timeline_status().SerializeAsString();
  } else if (response.has_records()) {
    const pintlepb::RecordResponse& page = response.records();
    PutVarints(out, page.timeline(), page.index(), page.hash(), page.compacted(),
               page.hash_at_requested_index(), page.met_gap(), page.through_main(),
               page.through_sub());
    for (const auto& record : page.records()) {
      PutVarints(out, record.main(), record.sub(), record.pair().size());
      out += record.pair();
    }
  } else {
    out += response.activity_json();
  }
}

void TakeRecordResponse(FieldReader& in, pintlepb::RecordResponse& page) {
  page.set_timeline(in.Varint());
  page.set_index(in.Varint());
  page.set_hash(in.Varint());
  page.set_compacted(in.SignedVarint());
  page.set_hash_at_requested_index(in.Varint());
  page.set_met_gap(in.Varint() != 0);
  page.set_through_main(in.SignedVarint());
  page.set_through_sub(in.SignedVarint());
  constexpr int kMaxRecords = 65536;  // more than fit into a page
  while (in.has_more() && page.records_size() < kMaxRecords) {
    auto& record = *page.add_records();
    record.set_main(in.SignedVarint());
    record.set_sub(in.SignedVarint());
    record.set_pair(in.Bytes(in.Varint()));
  }
}

bool TakeAnswer(FieldReader& in, PeerResponse& response) {
  const uint64_t number = in.Fixed64();
  response.set_id(number >> kRequestKindBits);
  const auto kind = static_cast<uint8_t>(number);
  if (kind == PeerRequest::kTimelineStatus)
    return proto::Parse(in.Rest(), *response.mutable_timeline_status());
  if (kind == PeerRequest::kActivity) response.set_activity_json(in.Rest());
  if (kind == PeerRequest::kRecords) TakeRecordResponse(in, *response.mutable_records());
  if (kind == PeerRequest::kMemberChange) {
    response.mutable_member_change()->set_code(in.Fixed32());
    response.mutable_member_change()->set_message(in.Rest());
  }
  while (kind == PeerRequest::kLeases && in.has_more()) {
    auto& lease = *response.mutable_leases()->add_leases();
    lease.set_is_leader(in.Byte() == 1);
    lease.set_ttl_seconds(in.Signed64());
    lease.set_granted_ttl_seconds(in.Signed64());
  }
  return true;
}

void PutMembers(std::string& out, const pintlepb::MemberListResponse& response) {
  MemberList list;
  if (!response.has_list() || !FromProto(response.list(), list)) return;
  PutFixed64s(out, response.cluster_id(), response.applied_index());
  out += EncodeFixedMemberList(list);
}

bool TakeMembers(FieldReader& in, pintlepb::MemberListResponse& response) {
  if (!in.has_more()) return true;
  response.set_cluster_id(in.Fixed64());
  response.set_applied_index(in.Fixed64());
  MemberList list;
  if (!DecodeFixedMemberList(in.Rest(), list)) return false;
  ToProto(list, *response.mutable_list());
  return true;
}

}  // namespace

uint8_t EncodePeerFrame(const PeerMessage& message, std::string& body) {
  switch (message.body_case()) {
    case PeerMessage::kHello:
      PutHello(body, message.hello());
      return kHello;
    case PeerMessage::kAccepted:
      base::AppendFixed32(body, message.accepted().version());
      PutFixed64s(body, message.accepted().member(), message.accepted().data_dir_high(),
                  message.accepted().data_dir_low(), message.accepted().process());
      return kHelloOk;
    case PeerMessage::kRefused:  // a clone's text starts with its listed URL
      PutByte(body, message.refused().reason());
      body += message.refused().has_timeline_status()
                  ? message.refused().timeline_status().SerializeAsString()
                  : message.refused().text();
      return kHelloRefused;
    case PeerMessage::kRequest:
      PutQuestion(body, message.request());
      return kQuestion;
    case PeerMessage::kResponse:
      PutAnswer(body, message.response());
      return kAnswer;
    case PeerMessage::kMemberList:
    case PeerMessage::BODY_NOT_SET:
      break;
  }
  PINTLE_CHECK(message.has_member_list(), "a peer message has a body");
  PutMembers(body, message.member_list());
  return kMembersAnswer;
}

bool DecodePeerFrame(uint8_t kind, std::string_view body, PeerMessage& message) {
  FieldReader in(body);
  // Older releases end these two early, and later ones may append fields.
  if (kind == kHello) return TakeHello(in, *message.mutable_hello());
  if (kind == kHelloOk) return TakeHelloOk(in, *message.mutable_accepted());
  const bool is_valid = (kind == kHelloRefused && TakeRefusal(in, message)) ||
                        (kind == kQuestion && TakeQuestion(in, *message.mutable_request())) ||
                        (kind == kAnswer && TakeAnswer(in, *message.mutable_response())) ||
                        (kind == kMembersAnswer && TakeMembers(in, *message.mutable_member_list()));
  return is_valid && in.ok() && !in.has_more();
}

bool IsRecordResponse(uint8_t kind, std::string_view body) {
  return kind == kAnswer && FieldReader(body).Byte() == PeerRequest::kRecords;
}

// The flag `rejected` comes again before the last byte. No receiver looks at it.
void AddRepeatedFlag(const raft::Message& message, std::string& out) {
  if (const auto* response = std::get_if<raft::AppendEntriesResponse>(&message.body))
    out.insert(out.size() - 1, 1, response->rejected ? '\1' : '\0');
}

std::string_view WithoutRepeatedFlag(std::string_view bytes, std::string& copy) {
  constexpr size_t kTypeOffset = 24;
  constexpr char kAppendEntriesResponse = 3;
  if (bytes.size() < kTypeOffset + 3 || bytes[kTypeOffset] != kAppendEntriesResponse) return bytes;
  return copy.assign(bytes).erase(bytes.size() - 2, 1);
}

}  // namespace pintle::server::replica::previous_release
