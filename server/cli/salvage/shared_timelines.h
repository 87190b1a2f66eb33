// What a source shares with a damaged member, by timelines and data directories, if their epochs
// cannot tell. Without this, such a source is like one of etcd's: only common records count. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/salvage/sources.h"

namespace pintle::server::cli {

// FAILED_PRECONDITION: they are unrelated.
absl::StatusOr<SharedPast> SharedByTimelines(const DamagedMember& member,
                                             archive::SourceCluster source, bool is_backup);

}  // namespace pintle::server::cli
