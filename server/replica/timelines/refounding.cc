#include "server/replica/timelines/refounding.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "base/crc32c.h"
#include "server/replica/membership/member_ids.h"

namespace pintle::server::replica {
namespace {

using Listed = TimelineStatus::Listed;

const Listed* ListedById(const TimelineStatus& side, uint64_t id) {
  const auto found = std::ranges::find(side.listed, id, &Listed::id);
  return found == side.listed.end() ? nullptr : &*found;
}

// A member that was replaced has another ID at the same address.
const Listed* ListedInPlaceOf(const TimelineStatus& side, const Listed& member) {
  if (const Listed* same = ListedById(side, member.id)) return same;
  const auto found = std::ranges::find(side.listed, member.address, &Listed::address);
  return member.address == 0 || found == side.listed.end() ? nullptr : &*found;
}

Listed OwnEntryOf(const TimelineStatus& side) {
  const Listed* listed = ListedById(side, side.member.id);
  return listed == nullptr ? Listed{.id = side.member.id} : *listed;
}

bool HasNeverJoined(const Listed& member) { return member.is_founder && member.data_dir == 0; }

bool ListsShareDataDir(const TimelineStatus& a, const TimelineStatus& b) {
  return std::ranges::any_of(a.listed, [&](const Listed& each) {
    return each.data_dir != 0 && std::ranges::count(b.listed, each.data_dir, &Listed::data_dir) > 0;
  });
}

// A member that has joined later may lack its cluster's token, so a shared ID overrules that.
bool HasNewToken(const TimelineStatus& side, const TimelineStatus& other) {
  const auto is_shared = [&](const Listed& each) { return ListedById(other, each.id) != nullptr; };
  if (side.cluster_id == other.cluster_id || std::ranges::any_of(side.listed, is_shared))
    return false;
  if (other.token != kUnknownToken) return IsNewToken(side.token, other.token);
  // Release 1.3.0 names no token, but its settings give another ID for the same address.
  return IsNewToken(side.token, kDefaultToken) &&
         std::ranges::any_of(side.listed, [&](const Listed& each) {
           const Listed* there = ListedInPlaceOf(other, each);
           return each.is_founder && there != nullptr && there->is_founder;
         });
}

// `side` is a cluster of its founding's own timeline, and waits for a member that has run in
// `other`.
bool AwaitsMemberOf(const TimelineStatus& side, const TimelineStatus& other) {
  return side.timeline.kind == Timeline::Kind::kFirst &&
         std::ranges::any_of(side.listed, [&](const Listed& each) {
           const Listed* there = HasNeverJoined(each) ? ListedInPlaceOf(other, each) : nullptr;
           return there != nullptr && (there->data_dir != 0 || there->id == other.member.id);
         });
}

// The lists look the same if the older cluster's third member first started in the newer one.
bool HasOlderData(const TimelineStatus& side, const TimelineStatus& other) {
  return other.data_age && side.data_age.value_or(side.age) > *other.data_age;
}

bool YieldsAsRefounded(const TimelineStatus& side, const TimelineStatus& other) {
  if (!WasFoundedWithout(side, other) || HasOlderData(side, other) ||
      side.RoundAgainst(other) > other.RoundAgainst(side))
    return false;
  if (!AwaitsMemberOf(other, side)) return true;
  // Each was founded without a member of the other, so only their ages tell which data is older. A
  // wrong one must not stop a member that is merely waiting for its peers.
  if (!side.in_step) return false;
  if (side.data_age || other.data_age) return side.data_age.has_value();
  return std::tie(side.age, side.member.id) < std::tie(other.age, other.member.id);
}

bool YieldsToChoice(const TimelineStatus& side, const TimelineStatus& other) {
  return other.in_step && other.RoundAgainst(side) > side.RoundAgainst(other);
}

}  // namespace

std::vector<TimelineStatus::Listed> SummaryOf(const MemberList& list,
                                              const std::vector<uint64_t>& founders) {
  std::vector<Listed> summary;
  summary.reserve(list.members.size());
  for (const ClusterMember& member : list.members) {
    const auto url = std::ranges::min_element(member.peer_urls);
    summary.push_back({.id = member.id,
                       .address = url == member.peer_urls.end() ? 0 : base::Crc32c(*url),
                       .data_dir = member.data_dir.low,
                       .is_founder = std::ranges::count(founders, member.id) > 0});
  }
  return summary;
}

bool ListsOtherDataDir(const TimelineStatus& side, const TimelineStatus& other) {
  const Listed* listed = ListedById(side, other.member.id);
  return listed != nullptr && listed->data_dir != 0 &&
         listed->data_dir != other.member.data_dir.low;
}

bool WasFoundedWithout(const TimelineStatus& side, const TimelineStatus& other) {
  const Listed self = OwnEntryOf(side);
  if (!side.is_complete || side.timeline.kind != Timeline::Kind::kFirst || !self.is_founder ||
      !other.is_complete || ListsShareDataDir(side, other) || HasNewToken(side, other))
    return false;
  const Listed* place = ListedInPlaceOf(side, OwnEntryOf(other));
  if (place == nullptr) {
    // The earlier cluster has grown from the same single member, as kubeadm's do. A larger cluster
    // has been founded by all of its initial members, which no leftover member may stop.
    return side.listed.size() == 1 && side.timeline.id == other.timeline.id &&
           ListsOtherDataDir(other, side);
  }
  if (!HasNeverJoined(*place)) return false;
  const bool has_same_id = side.cluster_id == other.cluster_id;
  if (ListsOtherDataDir(other, side) ||
      (side.timeline.id == other.timeline.id && HaveForked(side, other)))
    return true;
  const Listed* predecessor = ListedInPlaceOf(other, self);
  if (!has_same_id) return predecessor != nullptr;
  // The earlier cluster has removed this member's ID. So has its own cluster if this member is only
  // outdated, but no quorum follows it then. Release 1.2.0 sends no list.
  return side.in_step && !other.listed.empty() && ListedById(other, self.id) == nullptr;
}

bool IsRefounding(const TimelineStatus& a, const TimelineStatus& b) {
  return WasFoundedWithout(a, b) || WasFoundedWithout(b, a);
}

ForkDecision JudgeRefounding(const TimelineStatus& own, const TimelineStatus& other) {
  PINTLE_CHECK(IsRefounding(own, other), "other rules decide between these two");
  if (YieldsAsRefounded(own, other)) return ForkDecision::kOwnYields;
  if (YieldsAsRefounded(other, own) || YieldsToChoice(other, own))
    return ForkDecision::kOtherYields;
  return YieldsToChoice(own, other) ? ForkDecision::kOwnYields : ForkDecision::kUndecided;
}

}  // namespace pintle::server::replica
