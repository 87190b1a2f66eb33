// Whether release 1.0.0 would serve from a stopped member's replicated state, also as the leader.
// A pure function; any thread.
#pragma once

#include <cstdint>
#include <span>

#include "absl/status/status.h"
#include "raft/entry.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

// The highest that release 1.0.0 supports (server/replica/feature_level.h).
inline constexpr uint32_t kMaxDowngradeFeatureLevel = 4;

// `list` and `timeline` are the store's, and `unapplied` the log after the store's position.
// FAILED_PRECONDITION, with advice, if the release would stop, or reuse revisions.
absl::Status CheckDowngrade(uint64_t self, const MemberList& list, const Timeline& timeline,
                            std::span<const raft::Entry> unapplied);

}  // namespace pintle::server::replica
