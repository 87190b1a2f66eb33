// archive::Report as JSON, for a member's facts and for `pintle status`.
#pragma once

#include <nlohmann/json.hpp>

#include "server/archive/report.h"

namespace pintle::server::health {

nlohmann::json ArchiveJson(const archive::Report& report);
// Throws nlohmann's exceptions for a field of the wrong type.
archive::Report ParseArchive(const nlohmann::json& object);

}  // namespace pintle::server::health
