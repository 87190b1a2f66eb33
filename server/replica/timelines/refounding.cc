#include "server/replica/timelines/refounding.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "base/crc32c.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/timelines/comparison.h"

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

// A new --initial-cluster-token says that a new cluster is meant. But a member that has joined
// later may merely lack its cluster's token. IDs are derived from the token, so two clusters that
// share one have the same token, whatever their members say.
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

// kubeadm founds a cluster with one member, and adds the others. If that member loses its disk, it
// founds the cluster again, and its list lacks the added members altogether. They know it with its
// earlier data directory. Only a cluster of one stops for this: a larger one has been founded by
// all of its initial members, which a leftover member must not undo.
bool IsLoneFounderOfGrownCluster(const TimelineStatus& side, const TimelineStatus& other) {
  return side.listed.size() == 1 && side.timeline.id == other.timeline.id &&
         ListsOtherDataDir(other, side);
}

// `side` lists the other's member as never joined. That is also true of an initial member that is
// about to join for the first time, so something must show that its data is of another founding.
bool ComesFromOtherFounding(const TimelineStatus& other, const TimelineStatus& side) {
  if (ListsOtherDataDir(other, side)) return true;
  if (side.timeline.id == other.timeline.id && HaveForked(side, other)) return true;
  // The earlier cluster has another ID, as after a migration, but had a member at this address.
  const Listed self = OwnEntryOf(side);
  if (side.cluster_id != other.cluster_id) return ListedInPlaceOf(other, self) != nullptr;
  // The earlier cluster has removed this member's ID. So has its own cluster if this member is only
  // outdated, but no quorum follows it then.
  return side.in_step && !other.listed.empty() && ListedById(other, self.id) == nullptr;
}

// `side` has never been recovered or restored, and still waits for an initial member that has
// already run in `other`.
bool AwaitsMemberOf(const TimelineStatus& side, const TimelineStatus& other) {
  return side.timeline.kind == Timeline::Kind::kFirst &&
         std::ranges::any_of(side.listed, [&](const Listed& each) {
           const Listed* there = HasNeverJoined(each) ? ListedInPlaceOf(other, each) : nullptr;
           return there != nullptr && (there->data_dir != 0 || there->id == other.member.id);
         });
}

// Two members found a cluster, and lose their disks. The third starts for the first time, and
// founds the cluster again with them. If an old disk then returns, its list lacks the third member,
// just as a new cluster's would. Only the data's age shows that it came first, so older data never
// stops.
bool HasOlderData(const TimelineStatus& side, const TimelineStatus& other) {
  return other.data_age && side.data_age.value_or(side.age) > *other.data_age;
}

// Each side was founded without a member of the other, so the lists do not show which came first,
// and the younger side stops. Data of unknown age counts as the older. Ages can be wrong, so they
// never stop a member without a quorum, which may merely be waiting for its peers.
bool IsYoungerOfTwoFoundings(const TimelineStatus& side, const TimelineStatus& other) {
  if (!side.in_step) return false;
  if (side.data_age || other.data_age) return side.data_age.has_value();
  return std::tie(side.age, side.member.id) < std::tie(other.age, other.member.id);
}

// Two of three members lose their disks, and found the cluster again with etcd's flags. Then the
// third returns with the only copy of the data. The new cluster stops, although the third member
// has no quorum, because each further write would be one more that only a backup keeps.
bool YieldsAsRefounded(const TimelineStatus& side, const TimelineStatus& other) {
  if (!WasFoundedWithout(side, other) || HasOlderData(side, other) || side.IsChosenOver(other))
    return false;
  return !AwaitsMemberOf(other, side) || IsYoungerOfTwoFoundings(side, other);
}

// The operator has run `pintle member resume` on the other side, and it has a quorum again.
bool YieldsToChoice(const TimelineStatus& side, const TimelineStatus& other) {
  return other.in_step && other.IsChosenOver(side);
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
  const bool is_initial_member = side.is_complete && side.timeline.kind == Timeline::Kind::kFirst &&
                                 OwnEntryOf(side).is_founder;
  // The IDs of data directories are random, so two lists that share one are of the same founding.
  if (!is_initial_member || !other.is_complete || ListsShareDataDir(side, other) ||
      HasNewToken(side, other))
    return false;
  const Listed* place = ListedInPlaceOf(side, OwnEntryOf(other));
  if (place == nullptr) return IsLoneFounderOfGrownCluster(side, other);
  return HasNeverJoined(*place) && ComesFromOtherFounding(other, side);
}

bool IsRefounding(const TimelineStatus& a, const TimelineStatus& b) {
  return WasFoundedWithout(a, b) || WasFoundedWithout(b, a);
}

ForkDecision DecideRefounding(const TimelineStatus& own, const TimelineStatus& other) {
  PINTLE_CHECK(IsRefounding(own, other), "other rules decide between these two");
  if (YieldsAsRefounded(own, other)) return ForkDecision::kOwnYields;
  if (YieldsAsRefounded(other, own) || YieldsToChoice(other, own))
    return ForkDecision::kOtherYields;
  return YieldsToChoice(own, other) ? ForkDecision::kOwnYields : ForkDecision::kUndecided;
}

}  // namespace pintle::server::replica
