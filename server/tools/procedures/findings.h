// Findings: what is wrong with a cluster, each with advice that is possible in that state. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/health/finding.h"
#include "server/tools/client/survey.h"
#include "server/tools/host/machine_report.h"

namespace pintle::server::tools {

using health::Finding;

// Problems come first. For a survey without members, only this machine is examined.
std::vector<Finding> Diagnose(const Survey& survey, const MachineReport& machine, absl::Time now);

}  // namespace pintle::server::tools
