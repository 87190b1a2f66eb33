// Whether the archive has writes that the survivor of a lost quorum lacks. The command reads the
// archive itself: a member looks only once a minute, and chooses no series without a quorum.
#pragma once

#include <optional>

#include "server/cli/host/installation.h"
#include "server/cli/member/archive_lead_rules.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

// `survivor`: if it is null or does not respond, this machine's stopped member. nullopt: the member
// has no archive, or lacks nothing of it.
std::optional<ArchiveLead> DiagnoseArchiveLead(const Installation& installation,
                                               const health::Survey& survey,
                                               const health::MemberReport* survivor);

}  // namespace pintle::server::cli
