// The marker that says that a member's cluster has grown beyond what its settings list. Those
// settings would found a second cluster on an empty data directory, without asking the members that
// were added (docs/decisions/0039-founding.md).
//
// It must outlast the data directory, so it is kept in each of these places that can be written:
// beside the keyring, the data directory and the peer key, and in the state directories of a
// systemd unit. Blocks; any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "server/process/config/config.h"
#include "server/replica/local_member.h"

namespace pintle::server {

// The path of a marker that concerns these settings. One of another cluster token does not.
std::optional<std::string> FindGrownMarker(const Config& config);
std::string GrownMarkerText(const Config& config);

// For replica::MemberOptions::note_members. Null if the settings never found a cluster.
std::function<void(const std::vector<replica::ClusterMember>&)> GrownMarkerWriter(
    const Config& config);

}  // namespace pintle::server
