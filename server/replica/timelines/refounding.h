// Recognizes a cluster that was founded on empty data directories although one of its initial
// members had data. Pure; docs/decisions/0039-founding.md.
//
// Both clusters may have the same cluster, member and timeline IDs, and their epochs do not show
// which came first. But a member list records each member's random data directory ID only once:
//
//   the list of m2, which kept its disk    m0: a1   m1: b1   m2: c1
//   the list of the new m0 and m1          m0: a2   m1: b2   m2: has never joined
#pragma once

#include <cstdint>
#include <vector>

#include "server/replica/membership/member_list.h"
#include "server/replica/timelines/fork_rules.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

// For a timeline status. `founders`: the IDs of the initial members.
std::vector<TimelineStatus::Listed> SummaryOf(const MemberList& list,
                                              const std::vector<uint64_t>& founders);

// `side` was founded without `other`'s member, which has the data of another founding. Never if a
// new --initial-cluster-token has said that this is meant.
bool WasFoundedWithout(const TimelineStatus& side, const TimelineStatus& other);
// In either direction.
bool IsRefounding(const TimelineStatus& a, const TimelineStatus& b);
// `side` lists `other`'s member with another data directory than the one that it runs on.
bool ListsOtherDataDir(const TimelineStatus& side, const TimelineStatus& other);

// For two statuses of which IsRefounding holds. The side that was founded without the other
// yields, even if only it has a quorum, unless its data is the older, or `pintle member resume` has
// chosen it.
ForkDecision DecideRefounding(const TimelineStatus& own, const TimelineStatus& other);

}  // namespace pintle::server::replica
