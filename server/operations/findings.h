// Findings: what is wrong with a cluster, each with advice that is possible in that state. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/operations/machine_report.h"
#include "server/operations/survey.h"

namespace pintle::server::operations {

struct Finding {
  bool is_problem = false;  // false: a warning
  std::string what;
  std::string advice;
};

// Problems come first. For a survey without members, only this machine is examined.
std::vector<Finding> Diagnose(const Survey& survey, const MachineReport& machine, absl::Time now);

}  // namespace pintle::server::operations
