// How the statuses of two members relate: whether they have one history, whether they belong to one
// cluster, and which timeline is the newer. Pure; docs/decisions/0027-epochs.md.
//
// Only epochs compare histories. A member has none while it is new, joining or just restored, and
// while its data from before feature level 6 awaits its first leader.
#pragma once

#include <cstdint>

#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

// It is certain that no log can hold the entries of both. False does not mean that they agree.
bool HaveForked(const TimelineStatus& a, const TimelineStatus& b);
// One has no epochs, or is so far behind that the other has forgotten its epochs. Either may then
// have writes that the other lacks.
bool AreIncomparable(const TimelineStatus& a, const TimelineStatus& b);
// If they are incomparable, the count is unknown.
WriteCount WritesOnlyIn(const TimelineStatus& side, const TimelineStatus& other);

// They are one cluster, or one has been restored or founded in the place of the other. Between
// members that are not related, the rules for forks decide nothing.
bool AreRelated(const TimelineStatus& a, const TimelineStatus& b);
// The member `id` of `source` has become a member of `restored`, under another ID.
bool HasTakenPlaceOf(const TimelineStatus& restored, const TimelineStatus& source, uint64_t id);

// Neither timeline continues the other, as with two restores of one backup.
bool AreSiblings(const TimelineStatus& a, const TimelineStatus& b);
// Of two different timelines, exactly one is the newer: the one that continues the other, or else
// the younger.
bool IsNewer(const TimelineStatus& a, const TimelineStatus& b);

}  // namespace pintle::server::replica
