#include "server/replica/timelines/standing.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/byte_codec.h"
#include "server/replica/timelines/refounding.h"

namespace pintle::server::replica {
namespace {

// A handshake has 4 KiB.
constexpr size_t kMaxStandingText = 256;
constexpr size_t kMaxStandingVoters = 32;

enum StandingFlag : uint8_t {
  kComplete = 1,
  kAlone = 2,
  kInStep = 4,
  kSettled = 8,
  kHasRun = 16,
  kChecksVerdicts = 32
};

uint64_t FlagsOf(const Standing& standing) {
  const auto bit = [](bool set, StandingFlag flag) -> uint64_t { return set ? flag : 0; };
  return bit(standing.is_complete, kComplete) | bit(standing.is_alone, kAlone) |
         bit(standing.in_step, kInStep) | bit(standing.is_settled, kSettled) |
         bit(standing.run.has_value(), kHasRun) | bit(standing.checks_verdicts, kChecksVerdicts);
}

uint64_t MillisOf(absl::Duration duration) {
  return static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Milliseconds(duration), 0));
}

std::string EncodeListed(const Standing::Listed& listed) {
  std::string out;
  base::AppendVarintField(out, 1, listed.id);
  base::AppendVarintField(out, 2, listed.address);
  base::AppendVarintField(out, 3, listed.data_dir);
  base::AppendVarintField(out, 4, listed.is_founder ? 1 : 0);
  return out;
}

bool DecodeListed(std::string_view bytes, Standing::Listed& listed) {
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) listed.id = field.integer;
    if (field.number == 2) listed.address = static_cast<uint32_t>(field.integer);
    if (field.number == 3) listed.data_dir = field.integer;
    if (field.number == 4) listed.is_founder = field.integer != 0;
  }
  return reader.ok();
}

bool Follows(const Timeline& timeline, const Timeline& earlier) {
  return earlier.kind == Timeline::Kind::kFirst ||
         std::ranges::count(timeline.ancestors, earlier.id, &Timeline::Ancestor::id) > 0;
}

bool AreSiblings(const Standing& a, const Standing& b) {
  return Follows(a.timeline, b.timeline) == Follows(b.timeline, a.timeline);
}

// Without the members that the newer timeline has taken or stopped.
bool KeepsMajority(const Standing& older, const Standing& newer, const Circumstances& known) {
  const auto left = std::ranges::count_if(older.voters, [&](uint64_t id) {
    return std::ranges::count(newer.voters, id) == 0 && !known.stopped.contains(id);
  });
  return 2 * static_cast<size_t>(left) > older.voters.size();
}

// As a test copy is to the later recovery of the cluster that it came from.
bool WasApartFromParent(const Standing& older, const Standing& newer) {
  const std::vector<Timeline::Ancestor>& ancestors = newer.timeline.ancestors;
  return !ancestors.empty() && std::ranges::count(older.apart, ancestors.front().id) > 0;
}

// For longer than a restart or an election explains.
bool LacksQuorum(const Standing& side, absl::Duration grace) {
  return side.is_settled && !side.in_step && (!side.run || side.run->pause >= grace);
}

bool HistoryYields(const Standing& side, const Standing& to, absl::Duration grace) {
  if (!to.in_step) return false;
  if (LacksQuorum(side, grace)) return true;
  // Both can keep a quorum only if a disk went back to before a membership change.
  if (!side.in_step || side.voters == to.voters || !side.run || !to.run) return false;
  const absl::Duration lead = to.run->length - side.run->length;
  if (absl::AbsDuration(lead) > grace) return lead > grace;
  return std::pair(side.voters.size(), side.voters) < std::pair(to.voters.size(), to.voters);
}

Verdict JudgeHistories(const Standing& own, const Standing& other, const Circumstances& known) {
  // All machines may have started without their disks, which now return one by one. The side
  // without a quorum is rejected for its data directory, which lasts only while the other side
  // does.
  if ((ListsOtherDataDir(own, other) || ListsOtherDataDir(other, own)) &&
      !(own.in_step && other.in_step))
    return Verdict::kUndecided;
  if (HistoryYields(other, own, known.grace)) return Verdict::kOtherYields;
  const bool yields = !known.other_is_elsewhere && HistoryYields(own, other, known.grace);
  return yields ? Verdict::kOwnYields : Verdict::kUndecided;
}

Verdict JudgeTimelines(const Standing& own, const Standing& other, const Circumstances& known) {
  const bool is_newer = IsNewer(own, other);
  const Standing& newer = is_newer ? own : other;
  const Standing& older = is_newer ? other : own;
  const bool never_stopped = older.run && older.run->length >= newer.age;
  const bool keeps_majority = KeepsMajority(older, newer, known);
  if (older.in_step && (never_stopped || known.other_is_copy)) {
    const bool is_separate = WasApartFromParent(older, newer) ||
                             (!is_newer && (known.other_is_copy || known.other_is_elsewhere));
    if (newer.is_alone && keeps_majority && !is_separate)
      return is_newer ? Verdict::kOwnYields : Verdict::kOtherYields;
    // A follower can take five election timeouts to notice that a restore has taken its quorum.
    return newer.age >= (keeps_majority ? 1 : 2) * known.grace ? Verdict::kApart
                                                               : Verdict::kUndecided;
  }
  const bool may_go_on = never_stopped && (keeps_majority || !LacksQuorum(older, known.grace));
  if (may_go_on || !older.is_settled || !newer.in_step) return Verdict::kUndecided;
  return is_newer ? Verdict::kOtherYields : Verdict::kOwnYields;
}

}  // namespace

bool Standing::IsApartFrom(const Standing& other) const {
  return std::ranges::count(apart, other.timeline.id) > 0 &&
         RoundAgainst(other) == other.RoundAgainst(*this);
}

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
  base::AppendVarintField(out, 15, MillisOf(standing.age));
  for (const uint64_t id : standing.apart) base::AppendVarintField(out, 16, id);
  base::AppendMessageField(out, 17, EncodeHistory(standing.history));
  for (size_t i = 0; i < std::min(standing.listed.size(), kMaxStandingVoters); ++i)
    base::AppendMessageField(out, 18, EncodeListed(standing.listed[i]));
  if (standing.data_age) base::AppendVarintField(out, 19, 1 + MillisOf(*standing.data_age));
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
    if (field.number == 15) standing.age = absl::Milliseconds(number);
    if (field.number == 16 && standing.apart.size() < Standing::kMaxApart)
      standing.apart.push_back(field.integer);
    if (field.number == 17 && !DecodeHistory(field.bytes, standing.history)) return false;
    if (field.number == 18 && standing.listed.size() < kMaxStandingVoters &&
        !DecodeListed(field.bytes, standing.listed.emplace_back()))
      return false;
    if (field.number == 19 && number > 0) standing.data_age = absl::Milliseconds(number - 1);
  }
  standing.checks_verdicts = (flags & kChecksVerdicts) != 0;
  if (!standing.checks_verdicts) standing.age = run.length;
  standing.is_complete = (flags & kComplete) != 0;
  standing.is_alone = (flags & kAlone) != 0;
  standing.in_step = (flags & kInStep) != 0;
  standing.is_settled = (flags & kSettled) != 0;
  if ((flags & kHasRun) != 0) standing.run = run;
  return reader.ok() && standing.member.id != 0;
}

std::string StandingLine(const Standing& standing) {
  return absl::BytesToHexString(EncodeStanding(standing));
}

bool ParseStandingLine(const std::string& line, Standing& standing) {
  return line.size() % 2 == 0 && std::ranges::all_of(line, absl::ascii_isxdigit) &&
         DecodeStanding(absl::HexStringToBytes(line), standing);
}

// A restore with another member list changes the cluster's ID, but not the IDs of the members that
// stay. With another token it changes both, and makes a cluster of its own.
bool AreRelated(const Standing& a, const Standing& b) {
  const auto replaces = [](const Standing& restored, const Standing& source) {
    return restored.timeline.former_cluster == source.cluster_id &&
           std::ranges::count(source.voters, restored.member.id) > 0;
  };
  return a.cluster_id == b.cluster_id || replaces(a, b) || replaces(b, a) || IsRefounding(a, b);
}

bool IsNewer(const Standing& a, const Standing& b) {
  if (!AreSiblings(a, b)) return Follows(a.timeline, b.timeline);
  return std::tie(a.age, a.timeline.id) < std::tie(b.age, b.timeline.id);
}

bool DefersTo(const Standing& own, const Standing& other) {
  return other.checks_verdicts && AreSiblings(own, other) && own.timeline.id < other.timeline.id &&
         absl::AbsDuration(own.age - other.age) < absl::Seconds(3);
}

Verdict Judge(const Standing& own, const Standing& other, const Circumstances& known) {
  if (own.timeline.id == 0) return Verdict::kUndecided;
  if (IsRefounding(own, other)) return JudgeRefounding(own, other);
  if (own.timeline.id == other.timeline.id) return JudgeHistories(own, other, known);
  if (!own.is_complete || !other.is_complete) return Verdict::kUndecided;
  // The operator's choice counts once that side can serve.
  if (own.RoundAgainst(other) > other.RoundAgainst(own))
    return own.in_step ? Verdict::kOtherYields : Verdict::kUndecided;
  if (own.RoundAgainst(other) < other.RoundAgainst(own))
    return other.in_step ? Verdict::kOwnYields : Verdict::kUndecided;
  if (own.IsApartFrom(other) || other.IsApartFrom(own)) return Verdict::kApart;
  const Verdict verdict = JudgeTimelines(own, other, known);
  const bool defers = known.other_has_dialed && DefersTo(own, other);
  return defers && verdict != Verdict::kApart ? Verdict::kUndecided : verdict;
}

}  // namespace pintle::server::replica
