// The part of the diagnosis that says whether writes commit and clients can read. Pure.
#pragma once

#include <vector>

#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// The member may have the only copy of acknowledged writes: without a quorum, or if the others'
// disks were rolled back.
inline constexpr char kHangingDiskAdvice[] =
    "Check the disk; the member continues by itself. If the disk is lost, try `pintle snapshot "
    "save` there, to another disk. Then stop the member, and run `pintle status` again.";

void DiagnoseWrites(const Survey& survey, std::vector<Finding>& found);
void DiagnoseReads(const Survey& survey, std::vector<Finding>& found);

}  // namespace pintle::server::health
