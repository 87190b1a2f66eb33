#include "server/replica/timelines/timeline_status_codec.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "proto/parse.h"
#include "proto/pintle/peer.pb.h"

namespace pintle::server::replica {
namespace {

// With these limits and a full chain of epochs, a status fits into the 16 KiB of a hello.
constexpr size_t kMaxStatusText = 256;
constexpr size_t kMaxStatusMembers = 32;

uint32_t FlagsOf(const TimelineStatus& status) {
  using Message = pintlepb::TimelineStatus;
  const auto bit = [](bool set, Message::Flag flag) -> uint32_t { return set ? flag : 0; };
  return bit(status.is_complete, Message::COMPLETE) | bit(status.is_alone, Message::ALONE) |
         bit(status.in_step, Message::IN_STEP) | bit(status.is_settled, Message::SETTLED) |
         bit(status.run.has_value(), Message::HAS_RUN) | Message::HAS_AGE |
         bit(status.restored_latest, Message::RESTORED_LATEST);
}

uint64_t MillisOf(absl::Duration duration) {
  return static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Milliseconds(duration), 0));
}

// A peer may send any number. Below this bound, sums and differences cannot overflow.
int64_t BoundedNumber(uint64_t number) {
  return static_cast<int64_t>(std::min(number, uint64_t{1} << 62));
}

}  // namespace

pintlepb::TimelineStatus ToProto(const TimelineStatus& status) {
  const ClusterMember& member = status.member;
  pintlepb::TimelineStatus out;
  out.set_cluster_id(status.cluster_id);
  out.set_member(member.id);
  out.set_name(member.name.substr(0, kMaxStatusText));
  if (!member.peer_urls.empty())
    out.set_peer_url(member.peer_urls.front().substr(0, kMaxStatusText));
  out.set_data_dir_high(member.data_dir.high);
  out.set_data_dir_low(member.data_dir.low);
  Timeline timeline = status.timeline;
  timeline.dropped.clear();
  ToProto(timeline, *out.mutable_timeline());
  out.set_flags(FlagsOf(status));
  out.set_revision(static_cast<uint64_t>(status.revision));
  for (size_t i = 0; i < std::min(status.voters.size(), kMaxStatusMembers); ++i)
    out.add_voters(status.voters[i]);
  const ServingRun run = status.run.value_or(ServingRun());
  out.set_run_ms(MillisOf(run.length));
  out.set_pause_ms(MillisOf(run.pause));
  out.set_rival(status.rival);
  out.set_round(status.round);
  out.set_age_ms(MillisOf(status.age));
  for (const uint64_t id : status.apart) out.add_apart(id);
  if (!status.epochs.chain.empty()) ToProto(status.epochs.chain, *out.mutable_epochs());
  for (const auto& [term, epoch] : status.epochs.unconfirmed) {
    pintlepb::TimelineStatus::Unconfirmed& added = *out.add_unconfirmed();
    added.set_term(term.value());
    added.set_epoch(epoch);
  }
  out.set_last_term(status.last_term.value());
  out.set_refuted_term(status.refuted_term.value());
  for (size_t i = 0; i < std::min(status.listed.size(), kMaxStatusMembers); ++i) {
    pintlepb::TimelineStatus::Listed& listed = *out.add_listed();
    listed.set_id(status.listed[i].id);
    listed.set_address(status.listed[i].address);
    listed.set_data_dir(status.listed[i].data_dir);
    listed.set_is_founder(status.listed[i].is_founder);
  }
  if (status.data_age) out.set_data_age_ms(MillisOf(*status.data_age));
  out.set_token(status.token);
  return out;
}

bool FromProto(const pintlepb::TimelineStatus& in, TimelineStatus& status) {
  using Message = pintlepb::TimelineStatus;
  const auto has = [&in](Message::Flag flag) { return (in.flags() & flag) != 0; };
  const auto millis = [](uint64_t count) { return absl::Milliseconds(BoundedNumber(count)); };
  status = {.cluster_id = in.cluster_id(),
            .member = {.id = in.member(),
                       .name = in.name().substr(0, kMaxStatusText),
                       .data_dir = {.high = in.data_dir_high(), .low = in.data_dir_low()}},
            .is_complete = has(Message::COMPLETE),
            .revision = BoundedNumber(in.revision()),
            .is_alone = has(Message::ALONE),
            .in_step = has(Message::IN_STEP),
            .is_settled = has(Message::SETTLED),
            .rival = in.rival(),
            .round = in.round(),
            .age = millis(has(Message::HAS_AGE) ? in.age_ms() : in.run_ms())};
  status.token = in.token();
  status.restored_latest = has(Message::RESTORED_LATEST);
  status.last_term = raft::Term(in.last_term());
  status.refuted_term = raft::Term(in.refuted_term());
  if (!in.peer_url().empty()) status.member.peer_urls = {in.peer_url().substr(0, kMaxStatusText)};
  if (has(Message::HAS_RUN)) status.run = ServingRun{millis(in.run_ms()), millis(in.pause_ms())};
  if (in.has_data_age_ms()) status.data_age = millis(in.data_age_ms());
  for (const uint64_t id : in.voters()) {
    if (status.voters.size() < kMaxStatusMembers) status.voters.push_back(id);
  }
  for (const uint64_t id : in.apart()) {
    if (status.apart.size() < TimelineStatus::kMaxApart) status.apart.push_back(id);
  }
  for (const Message::Listed& each : in.listed()) {
    if (status.listed.size() < kMaxStatusMembers)
      status.listed.push_back({each.id(), each.address(), each.data_dir(), each.is_founder()});
  }
  for (const Message::Unconfirmed& each : in.unconfirmed()) {
    if (status.epochs.unconfirmed.size() < LogEpochs::kMaxUnconfirmed)
      status.epochs.unconfirmed[raft::Term(each.term())] = each.epoch();
  }
  return in.member() != 0 && FromProto(in.timeline(), status.timeline) &&
         FromProto(in.epochs(), status.epochs.chain);
}

std::string EncodeTimelineStatus(const TimelineStatus& status) {
  return ToProto(status).SerializeAsString();
}

bool DecodeTimelineStatus(std::string_view bytes, TimelineStatus& status) {
  pintlepb::TimelineStatus message;
  return proto::Parse(bytes, message) && FromProto(message, status);
}

std::string TimelineStatusLine(const TimelineStatus& status) {
  return absl::BytesToHexString(EncodeTimelineStatus(status));
}

bool ParseTimelineStatusLine(const std::string& line, TimelineStatus& status) {
  return line.size() % 2 == 0 && std::ranges::all_of(line, absl::ascii_isxdigit) &&
         DecodeTimelineStatus(absl::HexStringToBytes(line), status);
}

}  // namespace pintle::server::replica
