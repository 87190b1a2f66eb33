#include "server/replica/timelines/fork_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "server/replica/timelines/comparison.h"
#include "server/replica/timelines/refounding.h"

namespace pintle::server::replica {
namespace {

// The side has been without a quorum for longer than a restart or an election explains.
bool HasLostQuorum(const TimelineStatus& side, absl::Duration grace) {
  return side.is_settled && !side.in_step && (!side.run || side.run->pause >= grace);
}

// ---- Two timelines ----

struct TwoTimelines {
  const TimelineStatus& older;
  const TimelineStatus& newer;
  const Circumstances& known;
  // Only a member of the older timeline can see these two, and its refusal tells the newer one. By
  // its own view, a copy would fall under row 1. It does not stop, because a member that dials
  // judges only a refusal that tells it to yield, and the older side sends none to a copy.
  bool newer_is_copy = false;
  bool newer_is_elsewhere = false;
};

// The older timeline has served since before the newer one began, so its members were never lost.
// The newer one's age is a lower bound, so an error in it protects the older timeline.
bool OlderNeverStopped(const TwoTimelines& fork) {
  return fork.older.run && fork.older.run->length >= fork.newer.age;
}

// A majority of the older timeline's voters is left, without those that the newer timeline has
// taken for itself, and those that have been told to stop.
bool OlderKeepsMajority(const TwoTimelines& fork) {
  const TimelineStatus& older = fork.older;
  const TimelineStatus& newer = fork.newer;
  const auto is_left = [&](uint64_t id) {
    const bool is_taken =
        std::ranges::count(newer.voters, id) > 0 ||
        (older.cluster_id != newer.cluster_id && HasTakenPlaceOf(newer, older, id));
    return !is_taken && !fork.known.stopped.contains(id);
  };
  return 2 * static_cast<size_t>(std::ranges::count_if(older.voters, is_left)) >
         older.voters.size();
}

// Somebody runs a test copy beside a cluster, and the two have gone on apart. Later the cluster
// loses its quorum and is recovered. The copy is now the older timeline and has never stopped, but
// it must not stop that recovery: it was already separate from the timeline that was recovered.
bool NewerContinuesSeparateCluster(const TwoTimelines& fork) {
  const std::vector<Timeline::Ancestor>& ancestors = fork.newer.timeline.ancestors;
  return !ancestors.empty() && std::ranges::count(fork.older.apart, ancestors.front().id) > 0;
}

// Row 1. A member was cut off, and the operator took the others for lost and recovered it, or
// restored it alone. But they have served all along, and still can without it. That recovery was a
// mistake, so the newer timeline stops. This is certain enough only while it is that one member, at
// its old address: whoever adds members or moves the data means to have a second cluster.
bool IsMistakenRecovery(const TwoTimelines& fork) {
  return fork.older.in_step && OlderNeverStopped(fork) && OlderKeepsMajority(fork) &&
         fork.newer.is_alone && !fork.newer_is_elsewhere && !fork.newer_is_copy &&
         !NewerContinuesSeparateCluster(fork);
}

// Row 2. The older timeline has served all along, but the newer one is no plain mistake: it has
// more members, runs elsewhere, or continues a separate cluster. A test restore of last night's
// backup looks like this. Either side may have clients by now, so both keep serving.
bool BothMayHaveClients(const TwoTimelines& fork) {
  return fork.older.in_step && OlderNeverStopped(fork);
}

// Row 3. Somebody has copied a member's disk and recovered the copy, while the member itself still
// runs in a cluster that has a quorum. Nothing was lost, so the copy replaces nothing, even if the
// cluster has been restarted since the copy began. Both keep serving.
bool IsCopyOfRunningMember(const TwoTimelines& fork) {
  return fork.older.in_step && fork.newer_is_copy;
}

// Row 4. The older timeline has served until a moment ago, and has no quorum just now. That may be
// an election, after which row 1 or 2 applies, so nothing is decided yet. The wait ends when the
// pause ends its run, or earlier if the newer timeline has taken its majority.
bool OlderMayRegainQuorum(const TwoTimelines& fork) {
  return OlderNeverStopped(fork) &&
         (OlderKeepsMajority(fork) || !HasLostQuorum(fork.older, fork.known.grace));
}

// Row 5. The older timeline was down, the operator recovered or restored the cluster, and now its
// members return. Clients have moved on to the newer timeline, so the older one stops, even if it
// has a quorum again. A member that has only just started may yet learn from its peers that its
// timeline never stopped, so this waits until it has settled.
bool OlderIsSuperseded(const TwoTimelines& fork) {
  return fork.older.is_settled && fork.newer.in_step;
}

// Going apart is remembered for good, but the older side's quorum may be an illusion: a follower
// takes up to five election timeouts to notice that a restore has taken away its peers. So the
// newer timeline must first reach an age, which is higher if it has taken the older one's majority.
ForkDecision ApartOnceCertain(const TwoTimelines& fork) {
  const absl::Duration wait = (OlderKeepsMajority(fork) ? 1 : 2) * fork.known.grace;
  return fork.newer.age >= wait ? ForkDecision::kApart : ForkDecision::kUndecided;
}

// The first row that applies decides.
ForkDecision DecideByRows(const TimelineStatus& own, const TimelineStatus& other,
                          const Circumstances& known) {
  const bool own_is_newer = IsNewer(own, other);
  PINTLE_CHECK(own_is_newer != IsNewer(other, own), "exactly one of two timelines is the newer");
  const TwoTimelines fork =
      own_is_newer ? TwoTimelines{other, own, known}
                   : TwoTimelines{own, other, known, known.other_is_copy, known.other_is_elsewhere};
  const auto newer_stops = own_is_newer ? ForkDecision::kOwnYields : ForkDecision::kOtherYields;
  const auto older_stops = own_is_newer ? ForkDecision::kOtherYields : ForkDecision::kOwnYields;

  if (IsMistakenRecovery(fork)) return newer_stops;
  if (BothMayHaveClients(fork)) return ApartOnceCertain(fork);
  if (IsCopyOfRunningMember(fork)) return ApartOnceCertain(fork);
  if (OlderMayRegainQuorum(fork)) return ForkDecision::kUndecided;
  if (OlderIsSuperseded(fork)) return older_stops;
  return ForkDecision::kUndecided;
}

ForkDecision DecideBetweenTimelines(const TimelineStatus& own, const TimelineStatus& other,
                                    const Circumstances& known) {
  // A member that rebuilds its store cannot tell its voters or its timeline's ancestors.
  if (!own.is_complete || !other.is_complete) return ForkDecision::kUndecided;

  // The operator has run `pintle member resume` on a side that had stopped. That choice overrules
  // the rows, but only once the chosen side has a quorum: until then, nobody would serve.
  if (own.IsChosenOver(other))
    return own.in_step ? ForkDecision::kOtherYields : ForkDecision::kUndecided;
  if (other.IsChosenOver(own))
    return other.in_step ? ForkDecision::kOwnYields : ForkDecision::kUndecided;

  // Timelines that have gone apart stay apart. Otherwise the older one would look superseded after
  // its next restart, and stop.
  if (own.IsApartFrom(other) || other.IsApartFrom(own)) return ForkDecision::kApart;

  const ForkDecision decision = DecideByRows(own, other, known);
  const bool defers = known.other_has_dialed && DefersTo(own, other);
  return defers && decision != ForkDecision::kApart ? ForkDecision::kUndecided : decision;
}

// ---- Two histories of one timeline ----

// One side knows the other's member with another data directory. All machines may have started
// without their disks, which now return one by one, so the side with the quorum may be the empty
// one. Nothing is recorded then. The side without a quorum is only refused for its data directory,
// which lasts no longer than the other side does.
bool DisksMayBeReturning(const TimelineStatus& a, const TimelineStatus& b) {
  return (ListsOtherDataDir(a, b) || ListsOtherDataDir(b, a)) && !(a.in_step && b.in_step);
}

// A majority was rolled back and has gone on writing, and then the member that kept its disk
// returns; or the reverse. Neither history is the better one, but only one can serve. So the side
// without a quorum stops, whichever has more writes.
bool IsOutvoted(const TimelineStatus& side, const TimelineStatus& by, absl::Duration grace) {
  return by.in_step && HasLostQuorum(side, grace);
}

// A disk was rolled back to before a membership change, such as to when its member was alone, so
// each side has a quorum of its own voters. The side that has served for clearly less time is the
// one that was rolled back, and stops. If the times are close, the side with fewer voters stops.
// With the same voters, one of the two quorums is about to end, and IsOutvoted then applies.
bool IsLesserOfTwoQuorums(const TimelineStatus& side, const TimelineStatus& other,
                          absl::Duration grace) {
  if (!side.in_step || !other.in_step || side.voters == other.voters || !side.run || !other.run)
    return false;
  const absl::Duration lead = other.run->length - side.run->length;
  if (absl::AbsDuration(lead) > grace) return lead > grace;
  return std::pair(side.voters.size(), side.voters) < std::pair(other.voters.size(), other.voters);
}

ForkDecision DecideBetweenHistories(const TimelineStatus& own, const TimelineStatus& other,
                                    const Circumstances& known) {
  if (DisksMayBeReturning(own, other)) return ForkDecision::kUndecided;
  if (IsOutvoted(other, own, known.grace) || IsLesserOfTwoQuorums(other, own, known.grace))
    return ForkDecision::kOtherYields;
  // A member that dials from another address than its listed one may be part of a clone of the
  // cluster, and a clone must not stop the original.
  if (known.other_is_elsewhere) return ForkDecision::kUndecided;
  if (IsOutvoted(own, other, known.grace) || IsLesserOfTwoQuorums(own, other, known.grace))
    return ForkDecision::kOwnYields;
  return ForkDecision::kUndecided;
}

}  // namespace

ForkDecision DecideFork(const TimelineStatus& own, const TimelineStatus& other,
                        const Circumstances& known) {
  // A member that is joining, or whose restored timeline has yet to begin, is on no side yet.
  if (own.timeline.id == 0) return ForkDecision::kUndecided;
  if (IsRefounding(own, other)) return DecideRefounding(own, other);
  const ForkDecision decision = own.timeline.id == other.timeline.id
                                    ? DecideBetweenHistories(own, other, known)
                                    : DecideBetweenTimelines(own, other, known);
  PINTLE_CHECK(decision != ForkDecision::kOwnYields || other.in_step,
               "a member stops only for a side that has a quorum");
  PINTLE_CHECK(decision != ForkDecision::kOtherYields || own.in_step,
               "only a side that has a quorum stops another");
  PINTLE_CHECK(decision != ForkDecision::kApart || own.timeline.id != other.timeline.id,
               "two histories of one timeline never both serve, since they share revisions");
  return decision;
}

bool DefersTo(const TimelineStatus& own, const TimelineStatus& other) {
  constexpr absl::Duration kAgeError = absl::Seconds(3);
  return AreSiblings(own, other) && own.timeline.id < other.timeline.id &&
         absl::AbsDuration(own.age - other.age) < kAgeError;
}

}  // namespace pintle::server::replica
