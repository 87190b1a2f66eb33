#include "server/replica/timelines/timeline_status.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "proto/parse.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/previous_release/timeline_writes.h"
#include "server/replica/timelines/refounding.h"

namespace pintle::server::replica {
namespace {

// A hello has 16 KiB, but only 4 KiB in release 1.2.0.
constexpr size_t kMaxTimelineStatusText = 256;
constexpr size_t kMaxTimelineStatusVoters = 32;

uint32_t FlagsOf(const TimelineStatus& timeline_status) {
  using Message = pintlepb::TimelineStatus;
  const auto bit = [](bool set, Message::Flag flag) -> uint32_t { return set ? flag : 0; };
  return bit(timeline_status.is_complete, Message::COMPLETE) |
         bit(timeline_status.is_alone, Message::ALONE) |
         bit(timeline_status.in_step, Message::IN_STEP) |
         bit(timeline_status.is_settled, Message::SETTLED) |
         bit(timeline_status.run.has_value(), Message::HAS_RUN) | Message::HAS_AGE |
         bit(timeline_status.restored_latest, Message::RESTORED_LATEST);
}

uint64_t MillisOf(absl::Duration duration) {
  return static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Milliseconds(duration), 0));
}

// So that sums and differences cannot overflow.
int64_t BoundedNumber(uint64_t number) {
  return static_cast<int64_t>(std::min(number, uint64_t{1} << 62));
}

bool Follows(const Timeline& timeline, const Timeline& earlier) {
  return earlier.kind == Timeline::Kind::kFirst ||
         std::ranges::count(timeline.ancestors, earlier.id, &Timeline::Ancestor::id) > 0;
}

bool AreSiblings(const TimelineStatus& a, const TimelineStatus& b) {
  return Follows(a.timeline, b.timeline) == Follows(b.timeline, a.timeline);
}

// Such a log wins every election, and can never commit if it needs the other's member for that.
bool EndsInRefutedTerm(const TimelineStatus& side, const TimelineStatus& other) {
  return other.refuted_term != raft::Term{} && side.last_term == other.refuted_term;
}

// `etcdctl member add` prints no token, so a member that has joined may lack its cluster's. Its
// settings then give the ID of no initial member.
uint64_t KnownTokenOf(const TimelineStatus& side) {
  const bool is_left_out = side.token == kDefaultToken &&
                           std::ranges::none_of(side.listed, &TimelineStatus::Listed::is_founder);
  return is_left_out ? kUnknownToken : side.token;
}

// The ID of a member that had joined follows from no settings, so its restore gives it another.
bool HasTakenPlaceOf(const TimelineStatus& restored, const TimelineStatus& source, uint64_t id) {
  const auto old = std::ranges::find(source.listed, id, &TimelineStatus::Listed::id);
  return old != source.listed.end() && old->address != 0 &&
         !IsNewToken(restored.token, KnownTokenOf(source)) &&
         std::ranges::any_of(restored.listed, [&](const TimelineStatus::Listed& each) {
           return each.is_founder && each.address == old->address;
         });
}

// An address alone proves nothing, since a stranger may have got it.
bool ComesFromClusterOf(const TimelineStatus& restored, const TimelineStatus& source) {
  if (restored.timeline.kind == Timeline::Kind::kFirst) return false;
  if (restored.timeline.former_cluster == source.cluster_id) return true;
  // This also holds for a backup of etcd, which names no cluster. Members with different keyrings
  // never get as far as a handshake.
  if (restored.token == source.token && restored.token >= kKeyringToken) return true;
  const std::vector<Timeline::Ancestor> lineage = source.lineage();
  return std::ranges::any_of(restored.timeline.ancestors, [&](const Timeline::Ancestor& each) {
    return std::ranges::count(lineage, each.id, &Timeline::Ancestor::id) > 0;
  });
}

// Without the members that the newer timeline has taken or stopped.
bool KeepsMajority(const TimelineStatus& older, const TimelineStatus& newer,
                   const Circumstances& known) {
  const auto left = std::ranges::count_if(older.voters, [&](uint64_t id) {
    return std::ranges::count(newer.voters, id) == 0 && !known.stopped.contains(id) &&
           (older.cluster_id == newer.cluster_id || !HasTakenPlaceOf(newer, older, id));
  });
  return 2 * static_cast<size_t>(left) > older.voters.size();
}

// As a test copy is to the later recovery of the cluster that it came from.
bool WasApartFromParent(const TimelineStatus& older, const TimelineStatus& newer) {
  const std::vector<Timeline::Ancestor>& ancestors = newer.timeline.ancestors;
  return !ancestors.empty() && std::ranges::count(older.apart, ancestors.front().id) > 0;
}

// For longer than a restart or an election explains.
bool LacksQuorum(const TimelineStatus& side, absl::Duration grace) {
  return side.is_settled && !side.in_step && (!side.run || side.run->pause >= grace);
}

bool HistoryYields(const TimelineStatus& side, const TimelineStatus& to, absl::Duration grace) {
  if (!to.in_step) return false;
  if (LacksQuorum(side, grace)) return true;
  // Both can keep a quorum only if a disk went back to before a membership change.
  if (!side.in_step || side.voters == to.voters || !side.run || !to.run) return false;
  const absl::Duration lead = to.run->length - side.run->length;
  if (absl::AbsDuration(lead) > grace) return lead > grace;
  return std::pair(side.voters.size(), side.voters) < std::pair(to.voters.size(), to.voters);
}

ForkDecision JudgeHistories(const TimelineStatus& own, const TimelineStatus& other,
                            const Circumstances& known) {
  // All machines may have started without their disks, which now return one by one. The side
  // without a quorum is rejected for its data directory, which lasts only while the other side
  // does.
  if ((ListsOtherDataDir(own, other) || ListsOtherDataDir(other, own)) &&
      !(own.in_step && other.in_step))
    return ForkDecision::kUndecided;
  if (HistoryYields(other, own, known.grace)) return ForkDecision::kOtherYields;
  const bool yields = !known.other_is_elsewhere && HistoryYields(own, other, known.grace);
  return yields ? ForkDecision::kOwnYields : ForkDecision::kUndecided;
}

ForkDecision JudgeTimelines(const TimelineStatus& own, const TimelineStatus& other,
                            const Circumstances& known) {
  const bool is_newer = IsNewer(own, other);
  const TimelineStatus& newer = is_newer ? own : other;
  const TimelineStatus& older = is_newer ? other : own;
  const bool never_stopped = older.run && older.run->length >= newer.age;
  const bool keeps_majority = KeepsMajority(older, newer, known);
  if (older.in_step && (never_stopped || known.other_is_copy)) {
    const bool is_separate = WasApartFromParent(older, newer) ||
                             (!is_newer && (known.other_is_copy || known.other_is_elsewhere));
    if (newer.is_alone && keeps_majority && !is_separate)
      return is_newer ? ForkDecision::kOwnYields : ForkDecision::kOtherYields;
    // A follower can take five election timeouts to notice that a restore has taken its quorum.
    return newer.age >= (keeps_majority ? 1 : 2) * known.grace ? ForkDecision::kApart
                                                               : ForkDecision::kUndecided;
  }
  const bool may_go_on = never_stopped && (keeps_majority || !LacksQuorum(older, known.grace));
  if (may_go_on || !older.is_settled || !newer.in_step) return ForkDecision::kUndecided;
  return is_newer ? ForkDecision::kOtherYields : ForkDecision::kOwnYields;
}

}  // namespace

bool TimelineStatus::IsApartFrom(const TimelineStatus& other) const {
  return std::ranges::count(apart, other.timeline.id) > 0 &&
         RoundAgainst(other) == other.RoundAgainst(*this);
}

pintlepb::TimelineStatus ToProto(const TimelineStatus& timeline_status) {
  const ClusterMember& member = timeline_status.member;
  pintlepb::TimelineStatus out;
  out.set_cluster_id(timeline_status.cluster_id);
  out.set_member(member.id);
  out.set_name(member.name.substr(0, kMaxTimelineStatusText));
  if (!member.peer_urls.empty())
    out.set_peer_url(member.peer_urls.front().substr(0, kMaxTimelineStatusText));
  out.set_data_dir_high(member.data_dir.high);
  out.set_data_dir_low(member.data_dir.low);
  Timeline timeline = timeline_status.timeline;
  timeline.dropped.clear();
  ToProto(timeline, *out.mutable_timeline());
  out.set_flags(FlagsOf(timeline_status));
  out.set_revision(static_cast<uint64_t>(timeline_status.revision));
  for (size_t i = 0; i < std::min(timeline_status.voters.size(), kMaxTimelineStatusVoters); ++i)
    out.add_voters(timeline_status.voters[i]);
  const ServingRun run = timeline_status.run.value_or(ServingRun());
  out.set_run_ms(MillisOf(run.length));
  out.set_pause_ms(MillisOf(run.pause));
  out.set_rival(timeline_status.rival);
  out.set_round(timeline_status.round);
  out.set_age_ms(MillisOf(timeline_status.age));
  for (const uint64_t id : timeline_status.apart) out.add_apart(id);
  if (!timeline_status.epochs.chain.empty())
    ToProto(timeline_status.epochs.chain, *out.mutable_epochs());
  for (const auto& [term, epoch] : timeline_status.epochs.unconfirmed) {
    pintlepb::TimelineStatus::Unconfirmed& added = *out.add_unconfirmed();
    added.set_term(term.value());
    added.set_epoch(epoch);
  }
  out.set_last_term(timeline_status.last_term.value());
  out.set_refuted_term(timeline_status.refuted_term.value());
  out.set_history(EncodeHistory(timeline_status.history));
  for (size_t i = 0; i < std::min(timeline_status.listed.size(), kMaxTimelineStatusVoters); ++i) {
    pintlepb::TimelineStatus::Listed& listed = *out.add_listed();
    listed.set_id(timeline_status.listed[i].id);
    listed.set_address(timeline_status.listed[i].address);
    listed.set_data_dir(timeline_status.listed[i].data_dir);
    listed.set_is_founder(timeline_status.listed[i].is_founder);
  }
  if (timeline_status.data_age) out.set_data_age_ms(MillisOf(*timeline_status.data_age));
  out.set_token(timeline_status.token);
  return out;
}

bool FromProto(const pintlepb::TimelineStatus& in, TimelineStatus& timeline_status) {
  using Message = pintlepb::TimelineStatus;
  const auto has = [&in](Message::Flag flag) { return (in.flags() & flag) != 0; };
  const auto millis = [](uint64_t count) { return absl::Milliseconds(BoundedNumber(count)); };
  timeline_status = {.cluster_id = in.cluster_id(),
                     .member = {.id = in.member(),
                                .name = in.name().substr(0, kMaxTimelineStatusText),
                                .data_dir = {.high = in.data_dir_high(), .low = in.data_dir_low()}},
                     .is_complete = has(Message::COMPLETE),
                     .revision = BoundedNumber(in.revision()),
                     .is_alone = has(Message::ALONE),
                     .in_step = has(Message::IN_STEP),
                     .is_settled = has(Message::SETTLED),
                     .rival = in.rival(),
                     .round = in.round(),
                     .age = millis(has(Message::HAS_AGE) ? in.age_ms() : in.run_ms())};
  timeline_status.token = in.token();
  timeline_status.restored_latest = has(Message::RESTORED_LATEST);
  timeline_status.last_term = raft::Term(in.last_term());
  timeline_status.refuted_term = raft::Term(in.refuted_term());
  if (!in.peer_url().empty())
    timeline_status.member.peer_urls = {in.peer_url().substr(0, kMaxTimelineStatusText)};
  if (has(Message::HAS_RUN))
    timeline_status.run = ServingRun{millis(in.run_ms()), millis(in.pause_ms())};
  if (in.has_data_age_ms()) timeline_status.data_age = millis(in.data_age_ms());
  for (const uint64_t id : in.voters()) {
    if (timeline_status.voters.size() < kMaxTimelineStatusVoters)
      timeline_status.voters.push_back(id);
  }
  for (const uint64_t id : in.apart()) {
    if (timeline_status.apart.size() < TimelineStatus::kMaxApart)
      timeline_status.apart.push_back(id);
  }
  for (const Message::Listed& each : in.listed()) {
    if (timeline_status.listed.size() < kMaxTimelineStatusVoters)
      timeline_status.listed.push_back(
          {each.id(), each.address(), each.data_dir(), each.is_founder()});
  }
  for (const Message::Unconfirmed& each : in.unconfirmed()) {
    if (timeline_status.epochs.unconfirmed.size() < LogEpochs::kMaxUnconfirmed)
      timeline_status.epochs.unconfirmed[raft::Term(each.term())] = each.epoch();
  }
  return in.member() != 0 && FromProto(in.timeline(), timeline_status.timeline) &&
         FromProto(in.epochs(), timeline_status.epochs.chain) &&
         (in.history().empty() || DecodeHistory(in.history(), timeline_status.history));
}

std::string EncodeTimelineStatus(const TimelineStatus& timeline_status) {
  return ToProto(timeline_status).SerializeAsString();
}

bool DecodeTimelineStatus(std::string_view bytes, TimelineStatus& timeline_status) {
  pintlepb::TimelineStatus message;
  return proto::Parse(bytes, message) && FromProto(message, timeline_status);
}

std::string TimelineStatusLine(const TimelineStatus& timeline_status) {
  return absl::BytesToHexString(EncodeTimelineStatus(timeline_status));
}

bool ParseTimelineStatusLine(const std::string& line, TimelineStatus& timeline_status) {
  return line.size() % 2 == 0 && std::ranges::all_of(line, absl::ascii_isxdigit) &&
         DecodeTimelineStatus(absl::HexStringToBytes(line), timeline_status);
}

bool HaveForked(const TimelineStatus& a, const TimelineStatus& b) {
  if (EndsInRefutedTerm(a, b) || EndsInRefutedTerm(b, a)) return true;
  if (a.epochs.chain.empty() || b.epochs.chain.empty()) return a.history.ConflictsWith(b.history);
  return Compare(a.epochs, b.epochs) == Relation::Kind::kFork;
}

bool AreIncomparable(const TimelineStatus& a, const TimelineStatus& b) {
  if (a.epochs.chain.empty() || b.epochs.chain.empty()) return a.history.IsUnrelatedTo(b.history);
  return Compare(a.epochs, b.epochs) == Relation::Kind::kUnknown;
}

WriteCount WritesOnlyIn(const TimelineStatus& side, const TimelineStatus& other) {
  if (side.epochs.chain.empty() || other.epochs.chain.empty())
    return WritesOnlyIn(side.lineage(), other.lineage());
  return WritesOnlyIn(side.epochs.chain, other.epochs.chain);
}

// A restore with another member list changes the cluster's ID, but the members that stay keep their
// IDs or their addresses. With another token it makes a cluster of its own.
bool AreRelated(const TimelineStatus& a, const TimelineStatus& b) {
  const auto replaces = [](const TimelineStatus& restored, const TimelineStatus& source) {
    const auto is_taken = [&](const TimelineStatus::Listed& each) {
      return HasTakenPlaceOf(restored, source, each.id);
    };
    return ComesFromClusterOf(restored, source) &&
           (std::ranges::count(source.voters, restored.member.id) > 0 ||
            std::ranges::any_of(source.listed, is_taken));
  };
  return a.cluster_id == b.cluster_id || replaces(a, b) || replaces(b, a) || IsRefounding(a, b);
}

bool IsNewer(const TimelineStatus& a, const TimelineStatus& b) {
  if (!AreSiblings(a, b)) return Follows(a.timeline, b.timeline);
  return std::tie(a.age, a.timeline.id) < std::tie(b.age, b.timeline.id);
}

bool DefersTo(const TimelineStatus& own, const TimelineStatus& other) {
  return AreSiblings(own, other) && own.timeline.id < other.timeline.id &&
         absl::AbsDuration(own.age - other.age) < absl::Seconds(3);
}

ForkDecision Judge(const TimelineStatus& own, const TimelineStatus& other,
                   const Circumstances& known) {
  if (own.timeline.id == 0) return ForkDecision::kUndecided;
  if (IsRefounding(own, other)) return JudgeRefounding(own, other);
  if (own.timeline.id == other.timeline.id) return JudgeHistories(own, other, known);
  if (!own.is_complete || !other.is_complete) return ForkDecision::kUndecided;
  // The operator's choice counts once that side can serve.
  if (own.RoundAgainst(other) > other.RoundAgainst(own))
    return own.in_step ? ForkDecision::kOtherYields : ForkDecision::kUndecided;
  if (own.RoundAgainst(other) < other.RoundAgainst(own))
    return other.in_step ? ForkDecision::kOwnYields : ForkDecision::kUndecided;
  if (own.IsApartFrom(other) || other.IsApartFrom(own)) return ForkDecision::kApart;
  const ForkDecision decision = JudgeTimelines(own, other, known);
  const bool defers = known.other_has_dialed && DefersTo(own, other);
  return defers && decision != ForkDecision::kApart ? ForkDecision::kUndecided : decision;
}

}  // namespace pintle::server::replica
