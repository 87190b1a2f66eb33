// The metrics of a member that has an archive.
#pragma once

#include <cstdint>

#include "server/admin/page.h"
#include "server/archive/report.h"

namespace pintle::server::admin {

void AddArchive(const archive::Report& report, uint64_t held_bytes, Page& page);

}  // namespace pintle::server::admin
