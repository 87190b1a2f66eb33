// The output of `pintle status`, for people and for scripts. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "server/cli/status/machine_findings.h"

namespace pintle::server::cli {

struct StatusReport {
  Survey survey;  // without members if none responds
  MachineReport machine;
  std::vector<Finding> findings;
};

std::string StatusTable(const StatusReport& report);
// Unknown values are null. docs/formats/json-output.md lists the fields.
nlohmann::json StatusJson(const StatusReport& report);

}  // namespace pintle::server::cli
