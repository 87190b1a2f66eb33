// A systemd service as a member's supervisor.
#pragma once

#include <string>
#include <vector>

#include "server/cli/host/supervisor.h"

namespace pintle::server::cli {

inline constexpr char kPackagedUnit[] = "pintle.service";

SupervisorPtr SystemdUnit(std::string unit);
// Empty: the process is not the main process of a service.
std::string UnitOf(const MemberProcess& process);
// The units that StartCopy has written.
std::vector<std::string> CopiedUnits();

}  // namespace pintle::server::cli
