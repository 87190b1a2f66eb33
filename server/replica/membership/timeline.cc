#include "server/replica/membership/timeline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "base/check.h"
#include "proto/parse.h"
#include "proto/pintle/state.pb.h"
#include "raft/membership.h"
#include "server/replica/membership/member_codec.h"

namespace pintle::server::replica {
namespace {

// A backup or a peer may hold anything, and sums of these must not overflow.
int64_t BoundedRevision(uint64_t value) {
  return static_cast<int64_t>(std::min(value, uint64_t{1} << 62));
}

// Revisions begin at 1, so a field that is absent means that.
int64_t RevisionOfField(uint64_t value) { return std::max<int64_t>(BoundedRevision(value), 1); }

}  // namespace

std::vector<Timeline::Ancestor> Timeline::LineageAt(int64_t revision) const {
  if (is_pending()) return ancestors;
  std::vector<Ancestor> lineage = {{id, first_revision, std::max(revision, first_revision)}};
  lineage.insert(lineage.end(), ancestors.begin(), ancestors.end());
  return lineage;
}

int64_t Timeline::LastRevisionWithStateOf(int64_t revision) const {
  const std::vector<Ancestor> lineage = LineageAt(INT64_MAX);
  for (size_t i = lineage.size(); i-- > 1;) {
    if (lineage[i].last_revision == revision) revision = lineage[i - 1].first_revision;
  }
  return revision;
}

void ToProto(const Timeline& timeline, pintlepb::Timeline& message) {
  message.set_id(timeline.id);
  message.set_kind(static_cast<uint32_t>(timeline.kind));
  message.set_began_unix_ms(absl::ToUnixMillis(timeline.began));
  message.set_index(timeline.index);
  message.set_first_revision(timeline.first_revision);
  for (const Timeline::Ancestor& ancestor : timeline.ancestors) {
    if (message.ancestors_size() == Timeline::kMaxAncestors) break;
    pintlepb::Timeline::Ancestor& added = *message.add_ancestors();
    added.set_id(ancestor.id);
    added.set_first_revision(ancestor.first_revision);
    added.set_last_revision(ancestor.last_revision);
    added.set_unconfirmed(ancestor.unconfirmed);
  }
  message.set_former_cluster(timeline.former_cluster);
  message.set_raises_revision(timeline.raises_revision);
  for (const ClusterMember& member : timeline.dropped) ToProto(member, *message.add_dropped());
}

bool FromProto(const pintlepb::Timeline& message, Timeline& timeline) {
  timeline = {.id = message.id(),
              .kind = static_cast<Timeline::Kind>(message.kind()),
              .began = absl::FromUnixMillis(message.began_unix_ms()),
              .index = message.index(),
              .first_revision = RevisionOfField(message.first_revision()),
              .former_cluster = message.former_cluster(),
              .raises_revision = message.raises_revision()};
  for (const pintlepb::Timeline::Ancestor& ancestor : message.ancestors()) {
    if (timeline.ancestors.size() == Timeline::kMaxAncestors) break;
    timeline.ancestors.push_back({ancestor.id(), RevisionOfField(ancestor.first_revision()),
                                  RevisionOfField(ancestor.last_revision()),
                                  BoundedRevision(ancestor.unconfirmed())});
  }
  if (MemberList list; !message.dropped_fixed_layout().empty()) {
    if (!DecodeFixedMemberList(message.dropped_fixed_layout(), list)) return false;
    timeline.dropped = std::move(list.members);
  }
  for (const pintlepb::Member& member : message.dropped()) {
    if (timeline.dropped.size() == raft::kMaxMembers ||
        !FromProto(member, timeline.dropped.emplace_back()))
      return false;
  }
  return true;
}

std::string EncodeTimeline(const Timeline& timeline) {
  pintlepb::Timeline message;
  ToProto(timeline, message);
  return message.SerializeAsString();
}

bool DecodeTimeline(std::string_view bytes, Timeline& timeline) {
  pintlepb::Timeline message;
  return proto::Parse(bytes, message) && FromProto(message, timeline);
}

std::string EncodeTimelineStart(const TimelineStart& start) {
  pintlepb::TimelineStart message;
  message.set_id(start.id);
  message.set_unix_ms(absl::ToUnixMillis(start.now));
  message.set_survivor(start.survivor);
  message.set_raises_revision(start.raises_revision);
  message.set_unconfirmed(start.unconfirmed);
  return message.SerializeAsString();
}

bool DecodeTimelineStart(std::string_view bytes, TimelineStart& start) {
  pintlepb::TimelineStart message;
  if (!proto::Parse(bytes, message)) return false;
  start = {.id = message.id(),
           .now = absl::FromUnixMillis(message.unix_ms()),
           .survivor = message.survivor(),
           .raises_revision = message.raises_revision(),
           .unconfirmed = BoundedRevision(message.unconfirmed())};
  return start.id != 0;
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

raft::Term RaisedTerm(raft::Term term, absl::Time now) {
  return raft::Term(static_cast<uint64_t>(RaisedRevision(BoundedRevision(term.value()), now)));
}

std::string WriteCount::Text() const {
  if (!is_exact && writes == 0) return "an unknown number of writes";
  return absl::StrCat(is_exact ? "" : "up to ", writes, writes == 1 ? " write" : " writes");
}

WriteCount WritesOnlyIn(const EpochChain& own, const EpochChain& other) {
  if (own.empty() || other.empty()) return {.is_exact = false};
  const Relation relation = Compare(own, other);
  if (relation.common_epoch == 0) return {.is_exact = false};
  return {WritesAfter(relation, own)};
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
