// The facts that a member knows without its process and configuration, and so also in the
// simulator. Any thread; no I/O.
#pragma once

#include "server/health/member_facts.h"
#include "server/replica/member/member.h"

namespace pintle::server::health {

// `details` has those that the caller knows.
MemberFacts ReplicaFacts(const replica::Member& member, Details details);

}  // namespace pintle::server::health
