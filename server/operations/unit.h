// The systemd unit pintle.service, which the package and the tarball install. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/operations/plan.h"

namespace pintle::server::operations {

inline constexpr char kUnitUser[] = "pintle";
inline constexpr char kUnitDirectory[] = "/var/lib/pintle";

// The unit's variables, as "NAME=value"; a later one overrides an earlier one. nullopt: systemd
// does not run here, or has no such unit.
std::optional<std::vector<std::string>> UnitEnvironment();

Step StopUnit();
// Also enables it. Does not wait for the member.
Step StartUnit();
// An error if the member has exited since it was started.
absl::Status CheckUnitRuns();

}  // namespace pintle::server::operations
