#include "server/replica/membership/timeline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "base/byte_codec.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::replica {
namespace {

void AppendSigned(std::string& out, uint32_t number, int64_t value) {
  base::AppendVarintField(out, number, static_cast<uint64_t>(value));
}

std::string EncodeAncestor(const Timeline::Ancestor& ancestor) {
  std::string out;
  base::AppendVarintField(out, 1, ancestor.id);
  AppendSigned(out, 2, ancestor.first_revision);
  AppendSigned(out, 3, ancestor.last_revision);
  AppendSigned(out, 4, ancestor.unconfirmed);
  return out;
}

// A backup or a peer may hold anything, and sums of these must not overflow.
int64_t BoundedRevision(uint64_t value) {
  return static_cast<int64_t>(std::min(value, uint64_t{1} << 62));
}

bool DecodeAncestor(std::string_view bytes, Timeline::Ancestor& ancestor) {
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) ancestor.id = field.integer;
    if (field.number == 2) ancestor.first_revision = BoundedRevision(field.integer);
    if (field.number == 3) ancestor.last_revision = BoundedRevision(field.integer);
    if (field.number == 4) ancestor.unconfirmed = BoundedRevision(field.integer);
  }
  return reader.ok();
}

absl::Time TimeOfMillis(uint64_t value) {
  return absl::FromUnixMillis(static_cast<int64_t>(value));
}

}  // namespace

std::vector<Timeline::Ancestor> Timeline::LineageAt(int64_t revision) const {
  if (is_pending()) return ancestors;
  std::vector<Ancestor> lineage = {{id, first_revision, std::max(revision, first_revision)}};
  lineage.insert(lineage.end(), ancestors.begin(), ancestors.end());
  return lineage;
}

std::string EncodeTimeline(const Timeline& timeline) {
  std::string out;
  base::AppendVarintField(out, 1, timeline.id);
  base::AppendVarintField(out, 2, static_cast<uint64_t>(timeline.kind));
  AppendSigned(out, 3, absl::ToUnixMillis(timeline.began));
  base::AppendVarintField(out, 4, timeline.index);
  AppendSigned(out, 5, timeline.first_revision);
  for (size_t i = 0; i < std::min(timeline.ancestors.size(), Timeline::kMaxAncestors); ++i)
    base::AppendMessageField(out, 6, EncodeAncestor(timeline.ancestors[i]));
  base::AppendVarintField(out, 7, timeline.former_cluster);
  base::AppendVarintField(out, 8, timeline.raises_revision ? 1 : 0);
  if (!timeline.dropped.empty())
    base::AppendMessageField(out, 9, EncodeMemberList({.members = timeline.dropped}));
  return out;
}

bool DecodeTimeline(std::string_view bytes, Timeline& timeline) {
  timeline = {};
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) timeline.id = field.integer;
    if (field.number == 2) timeline.kind = static_cast<Timeline::Kind>(field.integer);
    if (field.number == 3) timeline.began = TimeOfMillis(field.integer);
    if (field.number == 4) timeline.index = field.integer;
    if (field.number == 5) timeline.first_revision = BoundedRevision(field.integer);
    if (field.number == 6 && timeline.ancestors.size() < Timeline::kMaxAncestors &&
        !DecodeAncestor(field.bytes, timeline.ancestors.emplace_back()))
      return false;
    if (field.number == 7) timeline.former_cluster = field.integer;
    if (field.number == 8) timeline.raises_revision = field.integer != 0;
    if (MemberList list; field.number == 9) {
      if (!DecodeMemberList(field.bytes, list)) return false;
      timeline.dropped = std::move(list.members);
    }
  }
  return reader.ok();
}

std::string EncodeTimelineStart(const TimelineStart& start) {
  std::string out;
  base::AppendVarintField(out, 1, start.id);
  AppendSigned(out, 2, absl::ToUnixMillis(start.now));
  base::AppendVarintField(out, 3, start.survivor);
  base::AppendVarintField(out, 4, start.raises_revision ? 1 : 0);
  AppendSigned(out, 5, start.unconfirmed);
  return out;
}

bool DecodeTimelineStart(std::string_view bytes, TimelineStart& start) {
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) start.id = field.integer;
    if (field.number == 2) start.now = TimeOfMillis(field.integer);
    if (field.number == 3) start.survivor = field.integer;
    if (field.number == 4) start.raises_revision = field.integer != 0;
    if (field.number == 5) start.unconfirmed = BoundedRevision(field.integer);
  }
  return reader.ok() && start.id != 0;
}

int64_t RevisionOfClock(absl::Time now) {
  constexpr int64_t kPerMillisecond = 10;
  constexpr int64_t kMax = 9'000'000'000'000;
  const absl::Time epoch = absl::FromCivil(absl::CivilYear(2026), absl::UTCTimeZone());
  return kPerMillisecond *
         std::clamp<int64_t>(absl::ToInt64Milliseconds(now - epoch), 0, kMax / kPerMillisecond);
}

// A store that is ahead of the clock is raised to the clock plus whole steps. Two restores of one
// such backup then differ by the time between them, like any others.
int64_t RaisedRevision(int64_t revision, absl::Time now) {
  constexpr int64_t kStep = 1'000'000'000;
  constexpr int64_t kMinRaise = 1'000'000;
  const int64_t clock = RevisionOfClock(now);
  if (revision < clock) return clock;
  return clock + ((revision - clock + kMinRaise) / kStep + 1) * kStep;
}

std::string WriteCount::Text() const {
  return absl::StrCat(is_exact || writes == 0 ? "" : "up to ", writes,
                      writes == 1 ? " write" : " writes");
}

WriteCount WritesOnlyIn(const std::vector<Timeline::Ancestor>& lineage,
                        const std::vector<Timeline::Ancestor>& other) {
  using Ancestor = Timeline::Ancestor;
  WriteCount count;
  const auto add = [&count](int64_t writes) {
    count.writes += std::clamp<int64_t>(writes, 0, INT64_MAX - count.writes);
  };
  for (const Ancestor& own : lineage) {
    const auto theirs = std::ranges::find(other, own.id, &Ancestor::id);
    if (theirs == other.end()) {
      add(own.last_revision - own.first_revision);
      continue;
    }
    const int64_t shared =
        std::min(own.last_revision - own.unconfirmed, theirs->last_revision - theirs->unconfirmed);
    add(own.last_revision - std::max(shared, own.first_revision));
    count.is_exact = shared == std::min(own.last_revision, theirs->last_revision);
    return count;
  }
  count.is_exact = false;
  return count;
}

std::string UtcText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", time, absl::UTCTimeZone());
}

std::string Describe(const Timeline& timeline) {
  if (timeline.is_pending()) return "a restored timeline that has not begun yet";
  if (timeline.kind == Timeline::Kind::kFirst)
    return absl::StrFormat("timeline %x (the original)", timeline.id);
  return absl::StrFormat("timeline %x (%s at %s)", timeline.id,
                         timeline.kind == Timeline::Kind::kRecovered ? "recovered" : "restored",
                         UtcText(timeline.began));
}

}  // namespace pintle::server::replica
