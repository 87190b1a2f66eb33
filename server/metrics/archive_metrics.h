// The metrics of a member that has an archive.
#pragma once

#include <cstdint>

#include "server/archive/report.h"
#include "server/metrics/page.h"

namespace pintle::server::metrics {

void AddArchive(const archive::Report& report, uint64_t held_bytes, Page& page);

}  // namespace pintle::server::metrics
