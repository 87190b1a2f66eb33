// Whether the archive has writes that the survivor of a lost quorum lacks. The command reads the
// archive itself: a member looks only once a minute, and chooses no series without a quorum.
#pragma once

#include <cstdint>
#include <optional>

#include "server/cli/host/installation.h"
#include "server/health/finding.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

struct ArchiveLead {
  enum class Kind : uint8_t {
    kAhead,
    kUnread,  // it is missing, or could not be read within ten seconds, so it may be ahead
    kForked,  // it has writes of another history, which may be a clone's
  };

  Kind kind = Kind::kAhead;
  health::Finding finding;  // a problem if some of the writes can be restored
};

// `survivor`: if it is null or does not respond, this machine's stopped member. nullopt: the member
// has no archive, or lacks nothing of it.
std::optional<ArchiveLead> DiagnoseArchiveLead(const Installation& installation,
                                               const health::Survey& survey,
                                               const health::MemberReport* survivor);

}  // namespace pintle::server::cli
