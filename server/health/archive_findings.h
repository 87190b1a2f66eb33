// The part of the diagnosis that concerns the archive. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

void DiagnoseArchive(const Survey& survey, std::vector<Finding>& found);

// One sentence: the times that can be restored.
std::string ArchiveSummary(const Survey& survey);

}  // namespace pintle::server::health
