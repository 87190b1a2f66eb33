// What a member does by itself in the Helm chart's StatefulSet, whose pods are named NAME-ORDINAL
// (docs/decisions/0044-chart.md). Blocks.
#pragma once

#include "server/cli/client/connector.h"

namespace pintle::server::cli {

// A small file that stays with the volume when the member's data is replaced.
std::string VolumeNotePath(const Config& config, const std::string& name);
absl::Status WriteVolumeNote(const Config& config, const std::string& name,
                             const std::string& text);

// Fails if the data was created with another keyring, as after the Secret was lost.
absl::Status CheckKeyringIsUnchanged(const Installation& installation);

// Where the cluster may be. For an empty volume that is every pod that the StatefulSet can have,
// since it may just have been shrunk.
std::vector<std::string> OtherPodUrls(const Config& config);

// Removes the members with an ordinal from `replicas` on, the highest first, and for a minute at
// most. Each of them first gets time to stop, so that its clients lose no request. If this member
// is the next, that means returning. Without `is_stopping`, one that responds is left alone.
absl::Status RemoveSurplusMembers(const Installation& installation, const Connector& connector,
                                  size_t replicas, bool is_stopping);

// From ETCDCTL_CACERT, ETCDCTL_USER and the like.
ClientFlags ClientFlagsFromVariables();

// Gives root the password in `flags`, and enables authentication, unless that is the case.
absl::Status SetRootPassword(const Installation& installation, ClientFlags flags);

}  // namespace pintle::server::cli
