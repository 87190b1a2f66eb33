// Writes the log entries and records that describe the cluster, each in the format of the cluster's
// feature level. membership/member_codec.h reads them. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "kv/read_view.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

// The cluster starts at the level of `list`.
ClusterRequest InitialMembersRequest(const MemberList& list);
// `level` may be lower than the level at which the entry is applied.
ClusterRequest MemberChangeRequest(const MemberChange& change, uint32_t level);
ClusterRequest MigrationEndRequest(const kv::auth::AuthState& auth, uint32_t level);
// Raises the cluster to `level`. Release 1.2.0 would apply a kFeatureLevel entry of any level and
// store another record than its peers, so a rise beyond it has a kind at which 1.2.0 stops.
ClusterRequest FeatureLevelRequest(uint32_t level);

// Calls `put` for each record that holds the list at the list's level.
void WriteMemberList(const MemberList& list,
                     absl::FunctionRef<void(std::string_view name, std::string bytes)> put);
std::string TimelineRecord(const Timeline& timeline, uint32_t level);

}  // namespace pintle::server::replica
