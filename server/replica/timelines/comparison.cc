#include "server/replica/timelines/comparison.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "server/replica/membership/member_ids.h"
#include "server/replica/timelines/refounding.h"

namespace pintle::server::replica {
namespace {

bool BothHaveEpochs(const TimelineStatus& a, const TimelineStatus& b) {
  return !a.epochs.chain.empty() && !b.epochs.chain.empty();
}

// The other member has rejected the leader of a term for lacking committed entries, and this side's
// log ends in that term. The epochs cannot show this fork while that leader commits nothing. Yet
// such a log wins every election, so a cluster that needs both members would wait for ever.
bool EndsInRefutedTerm(const TimelineStatus& side, const TimelineStatus& other) {
  return other.refuted_term != raft::Term{} && side.last_term == other.refuted_term;
}

// Every timeline of a cluster continues its first one, even if it no longer lists that.
bool Continues(const Timeline& timeline, const Timeline& earlier) {
  return earlier.kind == Timeline::Kind::kFirst ||
         std::ranges::count(timeline.ancestors, earlier.id, &Timeline::Ancestor::id) > 0;
}

// `etcdctl member add` prints no token, so a member that has joined may have the default one
// although its cluster has another. That is ruled out only if its settings give the ID of a listed
// member, because the IDs of the initial members are derived from the token.
uint64_t KnownTokenOf(const TimelineStatus& side) {
  const bool is_left_out = side.token == kDefaultToken &&
                           std::ranges::none_of(side.listed, &TimelineStatus::Listed::is_founder);
  return is_left_out ? kUnknownToken : side.token;
}

// A stranger may have got the address of a former member, so a shared address alone must stop
// nobody. The restored side must also show that its data comes from the other's cluster.
bool ComesFromClusterOf(const TimelineStatus& restored, const TimelineStatus& source) {
  if (restored.timeline.kind == Timeline::Kind::kFirst) return false;
  if (restored.timeline.former_cluster == source.cluster_id) return true;
  // A backup of etcd names no cluster, so a token other than the default has to do. A keyring's
  // token does too, because members with different keyrings never get as far as a handshake.
  if (restored.token == source.token && restored.token >= kKeyringToken) return true;
  const std::vector<Timeline::Ancestor> lineage = source.timeline.LineageAt(source.revision);
  return std::ranges::any_of(restored.timeline.ancestors, [&](const Timeline::Ancestor& each) {
    return std::ranges::count(lineage, each.id, &Timeline::Ancestor::id) > 0;
  });
}

// A restore with another member list has another cluster ID. It still replaces its source if it has
// taken one of its members, which then has the same ID or the same address.
bool IsRestoreInPlaceOf(const TimelineStatus& restored, const TimelineStatus& source) {
  const auto is_taken = [&](const TimelineStatus::Listed& each) {
    return HasTakenPlaceOf(restored, source, each.id);
  };
  return ComesFromClusterOf(restored, source) &&
         (std::ranges::count(source.voters, restored.member.id) > 0 ||
          std::ranges::any_of(source.listed, is_taken));
}

}  // namespace

bool HaveForked(const TimelineStatus& a, const TimelineStatus& b) {
  if (EndsInRefutedTerm(a, b) || EndsInRefutedTerm(b, a)) return true;
  return BothHaveEpochs(a, b) && Compare(a.epochs, b.epochs) == Relation::Kind::kFork;
}

bool AreIncomparable(const TimelineStatus& a, const TimelineStatus& b) {
  return !BothHaveEpochs(a, b) || Compare(a.epochs, b.epochs) == Relation::Kind::kUnknown;
}

WriteCount WritesOnlyIn(const TimelineStatus& side, const TimelineStatus& other) {
  return WritesOnlyIn(side.epochs.chain, other.epochs.chain);
}

bool AreRelated(const TimelineStatus& a, const TimelineStatus& b) {
  return a.cluster_id == b.cluster_id || IsRestoreInPlaceOf(a, b) || IsRestoreInPlaceOf(b, a) ||
         IsRefounding(a, b);
}

// A member that had joined has a random ID, which a restore cannot derive from the settings. So the
// restored member is recognized by its address. A restore with a new --initial-cluster-token takes
// nobody's place, because that is how etcd's procedure asks for a separate cluster.
bool HasTakenPlaceOf(const TimelineStatus& restored, const TimelineStatus& source, uint64_t id) {
  const auto old = std::ranges::find(source.listed, id, &TimelineStatus::Listed::id);
  return old != source.listed.end() && old->address != 0 &&
         !IsNewToken(restored.token, KnownTokenOf(source)) &&
         std::ranges::any_of(restored.listed, [&](const TimelineStatus::Listed& each) {
           return each.is_founder && each.address == old->address;
         });
}

bool AreSiblings(const TimelineStatus& a, const TimelineStatus& b) {
  return Continues(a.timeline, b.timeline) == Continues(b.timeline, a.timeline);
}

bool IsNewer(const TimelineStatus& a, const TimelineStatus& b) {
  if (!AreSiblings(a, b)) return Continues(a.timeline, b.timeline);
  return std::tie(a.age, a.timeline.id) < std::tie(b.age, b.timeline.id);
}

}  // namespace pintle::server::replica
