// The part of the diagnosis that says whether writes commit and clients can read. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

std::string HangingDiskAdvice(const Survey& survey);
void DiagnoseWrites(const Survey& survey, std::vector<Finding>& found);
void DiagnoseReads(const Survey& survey, std::vector<Finding>& found);

}  // namespace pintle::server::health
