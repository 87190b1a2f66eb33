// What a member responds to the hello of a member from the other side of a fork. Pure.
#pragma once

#include <optional>
#include <string>

#include "server/replica/membership/member_list.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/timelines/fork_rules.h"

namespace pintle::server::replica {

// A refusal with a decision carries `own`, so that the other member can check that decision. One
// without tells the operator what the two are waiting for.
HelloRefused RefusalFor(ForkDecision decision, const TimelineStatus& own,
                        const TimelineStatus& other);

// For a peer that has no timeline yet, and that a recovery has dropped or that was restored alone.
// The checks of the member list would stop it for good, although it may soon be part of a quorum.
// These refusals only make it wait. `timeline` and `list` are those of the refusing member.
std::optional<HelloRefused> RefusalWithoutTimeline(const TimelineStatus& other,
                                                   const std::string& own_name,
                                                   const Timeline& timeline,
                                                   const MemberList& list);

}  // namespace pintle::server::replica
