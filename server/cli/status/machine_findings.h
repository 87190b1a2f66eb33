// The cluster's diagnosis, and what only a command on the member's machine can add to it. Pure.
#pragma once

#include <vector>

#include "absl/time/time.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/machine_report.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

using health::Finding;

// Problems come first.
std::vector<Finding> DiagnoseWithMachine(const Survey& survey, const MachineReport& machine,
                                         absl::Time now);

}  // namespace pintle::server::cli
