// What it means for a recovery that the archive reaches further than the survivor. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/reader/lead.h"
#include "server/health/finding.h"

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

// `name`: the survivor's. nullopt: it lacks nothing of the archive.
std::optional<ArchiveLead> DescribeArchiveLead(const absl::StatusOr<archive::Lead>& lead,
                                               const std::string& name, bool has_supervisor);

}  // namespace pintle::server::cli
