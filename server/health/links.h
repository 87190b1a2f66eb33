// The part of the diagnosis that concerns the connections between members. Pure.
#pragma once

#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// A member that says that it is connected to this one. Null: there is none.
const MemberReport* ConnectedPeer(const Survey& survey, const MemberReport& report);

void DiagnoseLinks(const Survey& survey, std::vector<Finding>& found);

}  // namespace pintle::server::health
