// The states of a member, and the kinds of requests that depend on them. lifecycle.h has the rule.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"

namespace pintle::server::replica {

enum class MemberState : uint8_t {
  kOpening,        // reads its data directory
  kCatchingUp,     // has not confirmed its store with a quorum since the start or a repair
  kServing,        // serves everything
  kWithoutLeader,  // has not been in step with a leader for 30 seconds
  kRepairing,      // rebuilds a corrupt store
  kStopping,
};
std::string_view NameOf(MemberState state);

// What a request wants from the member's own copy of the store.
enum class Access : uint8_t {
  kKeys,       // etcd's data, and what its users and roles permit
  kObjects,    // Kubernetes objects, and what RBAC and tokens permit
  kLocalCopy,  // for operators: a backup, and the web UI's outage view
  kStatus,     // for operators: the status and the member list
};

// The response to a request that a member in this state does not serve. Always UNAVAILABLE.
absl::Status ErrNotServed(MemberState state, Access access);

}  // namespace pintle::server::replica
