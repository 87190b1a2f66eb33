// The part of the diagnosis that concerns a restore which has not reached all members. Pure.
#pragma once

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// For a member that awaits_restore().
Finding DiagnoseRestore(const Survey& survey, const MemberReport& report);

// The two ends of the link were restored from different states, which DiagnoseRestore reports.
bool RestoresDiffer(const MemberReport& from, const MemberReport& to);

}  // namespace pintle::server::health
