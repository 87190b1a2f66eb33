#include "server/replica/timelines/standing.h"

#include <algorithm>
#include <tuple>

#include "base/byte_codec.h"

namespace pintle::server::replica {
namespace {

// A handshake has 4 KiB.
constexpr size_t kMaxStandingText = 256;
constexpr size_t kMaxStandingVoters = 32;

enum StandingFlag : uint8_t { kComplete = 1, kAlone = 2, kInStep = 4, kSettled = 8, kHasRun = 16 };

uint64_t FlagsOf(const Standing& standing) {
  const auto bit = [](bool set, StandingFlag flag) -> uint64_t { return set ? flag : 0; };
  return bit(standing.is_complete, kComplete) | bit(standing.is_alone, kAlone) |
         bit(standing.in_step, kInStep) | bit(standing.is_settled, kSettled) |
         bit(standing.run.has_value(), kHasRun);
}

uint64_t MillisOf(absl::Duration duration) {
  return static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Milliseconds(duration), 0));
}

bool HasAncestor(const Timeline& timeline, uint64_t id) {
  return std::ranges::count(timeline.ancestors, id, &Timeline::Ancestor::id) > 0;
}

// The recovered member is no longer one of the other side's voters.
bool KeepsMajority(const Standing& other, uint64_t self, const std::set<uint64_t>& stopped) {
  const auto left = std::ranges::count_if(
      other.voters, [&](uint64_t id) { return id != self && !stopped.contains(id); });
  return 2 * static_cast<size_t>(left) > other.voters.size();
}

}  // namespace

std::string EncodeStanding(const Standing& standing) {
  const ClusterMember& member = standing.member;
  Timeline timeline = standing.timeline;
  timeline.dropped.clear();
  std::string out;
  base::AppendVarintField(out, 1, standing.cluster_id);
  base::AppendVarintField(out, 2, member.id);
  base::AppendBytesField(out, 3, member.name.substr(0, kMaxStandingText));
  if (!member.peer_urls.empty())
    base::AppendBytesField(out, 4, member.peer_urls.front().substr(0, kMaxStandingText));
  base::AppendVarintField(out, 5, member.data_dir.high);
  base::AppendVarintField(out, 6, member.data_dir.low);
  base::AppendMessageField(out, 7, EncodeTimeline(timeline));
  base::AppendVarintField(out, 8, FlagsOf(standing));
  base::AppendVarintField(out, 9, static_cast<uint64_t>(standing.revision));
  for (size_t i = 0; i < std::min(standing.voters.size(), kMaxStandingVoters); ++i)
    base::AppendVarintField(out, 10, standing.voters[i]);
  const ServingRun run = standing.run.value_or(ServingRun());
  base::AppendVarintField(out, 11, MillisOf(run.length));
  base::AppendVarintField(out, 12, MillisOf(run.pause));
  base::AppendVarintField(out, 13, standing.rival);
  base::AppendVarintField(out, 14, standing.round);
  return out;
}

bool DecodeStanding(std::string_view bytes, Standing& standing) {
  standing = {};
  uint64_t flags = 0;
  ServingRun run;
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    const auto number = static_cast<int64_t>(std::min(field.integer, uint64_t{1} << 62));
    if (field.number == 1) standing.cluster_id = field.integer;
    if (field.number == 2) standing.member.id = field.integer;
    if (field.number == 3) standing.member.name = field.bytes;
    if (field.number == 4) standing.member.peer_urls = {std::string(field.bytes)};
    if (field.number == 5) standing.member.data_dir.high = field.integer;
    if (field.number == 6) standing.member.data_dir.low = field.integer;
    if (field.number == 7 && !DecodeTimeline(field.bytes, standing.timeline)) return false;
    if (field.number == 8) flags = field.integer;
    if (field.number == 9) standing.revision = number;
    if (field.number == 10) standing.voters.push_back(field.integer);
    if (field.number == 11) run.length = absl::Milliseconds(number);
    if (field.number == 12) run.pause = absl::Milliseconds(number);
    if (field.number == 13) standing.rival = field.integer;
    if (field.number == 14) standing.round = field.integer;
  }
  standing.is_complete = (flags & kComplete) != 0;
  standing.is_alone = (flags & kAlone) != 0;
  standing.in_step = (flags & kInStep) != 0;
  standing.is_settled = (flags & kSettled) != 0;
  if ((flags & kHasRun) != 0) standing.run = run;
  return reader.ok() && standing.member.id != 0;
}

// A restore with another member list changes the cluster's ID, but not the IDs of the members that
// stay. With another token it changes both, and makes a cluster of its own.
bool AreRelated(const Standing& a, const Standing& b) {
  const auto replaces = [](const Standing& restored, const Standing& source) {
    return restored.timeline.former_cluster == source.cluster_id &&
           std::ranges::count(source.voters, restored.member.id) > 0;
  };
  return a.cluster_id == b.cluster_id || replaces(a, b) || replaces(b, a);
}

bool IsNewer(const Timeline& a, const Timeline& b) {
  if (HasAncestor(a, b.id) != HasAncestor(b, a.id)) return HasAncestor(a, b.id);
  return std::tie(a.began, a.id) > std::tie(b.began, b.id);
}

Verdict Judge(const Standing& own, const Standing& other, const std::set<uint64_t>& stopped,
              absl::Time now) {
  if (!own.is_complete || !other.is_complete) return Verdict::kUndecided;
  // The operator's choice counts once that side can serve.
  if (own.RoundAgainst(other) > other.RoundAgainst(own))
    return own.in_step ? Verdict::kOtherYields : Verdict::kUndecided;
  if (own.RoundAgainst(other) < other.RoundAgainst(own))
    return other.in_step ? Verdict::kOwnYields : Verdict::kUndecided;
  if (!IsNewer(own.timeline, other.timeline)) return Verdict::kUndecided;

  const Verdict older_yields = own.in_step ? Verdict::kOtherYields : Verdict::kUndecided;
  if (!own.is_alone || !KeepsMajority(other, own.member.id, stopped)) return older_yields;
  const bool never_stopped = other.run && other.run->length >= now - own.timeline.began;
  if (never_stopped) return other.in_step ? Verdict::kOwnYields : Verdict::kUndecided;
  return other.is_settled ? older_yields : Verdict::kUndecided;
}

}  // namespace pintle::server::replica
