// How systemd would start a member, from a unit's properties.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/cli/host/member_process.h"

namespace pintle::server::cli {

// For `systemctl show --property=`.
inline constexpr char kLaunchProperties[] =
    "LoadState,ExecStart,Environment,EnvironmentFiles,WorkingDirectory,User";

// `shown`: that command's output. Reads the environment files. NOT_FOUND: the unit does not exist.
absl::StatusOr<Launch> ParseUnitLaunch(const std::string& shown);

}  // namespace pintle::server::cli
