// Writes the log entries and records that describe the cluster. An entry has the same format at
// every feature level, while a record has the format of the level at which it is applied.
// membership/member_codec.h reads them. Pure functions, any thread.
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
ClusterRequest MemberChangeRequest(const MemberChange& change);
ClusterRequest MigrationEndRequest(const kv::auth::AuthState& auth);
// Raises the cluster to `level`.
ClusterRequest FeatureLevelRequest(uint32_t level);

// Calls `put` for each record that holds the list at the list's level.
void WriteMemberList(const MemberList& list,
                     absl::FunctionRef<void(std::string_view name, std::string bytes)> put);
std::string TimelineRecord(const Timeline& timeline, uint32_t level);

}  // namespace pintle::server::replica
