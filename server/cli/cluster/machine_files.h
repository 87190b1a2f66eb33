// The configuration file, the keyring and the archive's files, which are the same on all machines
// of a cluster. A configuration file that already names a keyring is the operator's, and stays as
// it is. The steps refer to `machine`.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/cli/cluster/setup.h"
#include "server/process/keyring/join_token.h"

namespace pintle::server::cli {

// Such a configuration file must say the same as the flags.
absl::Status CheckSettingsAgree(const Config& config, const ClusterSettings& settings);

// As opposed to that of the package's single member. A reimaged machine may have kept its data
// disk.
bool HasDataOfCluster(const Config& config);

// On a terminal, it asks for the settings that are missing.
absl::StatusOr<Plan> PlanFilesOfNewCluster(const Installation& machine,
                                           const SetupRequest& request);
absl::StatusOr<Plan> PlanFilesOfOffer(const Installation& machine, const SetupRequest& request,
                                      const keyring::JoinOffer& offer);

// Those that the settings name. A member that cannot start must not be added.
absl::Status CheckFilesExist(const Installation& machine);

std::string KeepSafeAdvice(const Installation& machine);

}  // namespace pintle::server::cli
