// What `pintle migrate check` reports about the store. Blocks.
#pragma once

#include <vector>

#include "server/cli/host/installation.h"
#include "server/cli/migrate/etcd/coordinator.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

// What `pintle migrate` checks first, too. Connects `coordinator`, and writes only a short lease.
std::vector<health::Finding> Preflight(const Installation& etcd, Coordinator& coordinator,
                                       const std::string& image);

// After a Preflight without problems: converts, compares and connects as the migration would, in
// scratch files that it removes.
health::Finding Rehearse(const Installation& etcd, const Coordinator& coordinator);

}  // namespace pintle::server::cli
