// Whether the archive has writes that the survivor of a lost quorum lacks. The command reads the
// archive itself: a member looks only once a minute, and chooses no series without a quorum.
#pragma once

#include <optional>

#include "server/cli/host/installation.h"
#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

// `survivor`: if it is null or does not respond, this machine's stopped member. Returns a problem
// if the archive is ahead, and a warning if none of that can be restored, or if it cannot be read
// within ten seconds.
std::optional<health::Finding> DiagnoseArchiveLead(const Installation& installation,
                                                   const health::Survey& survey,
                                                   const health::MemberReport* survivor);

}  // namespace pintle::server::cli
