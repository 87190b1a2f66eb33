// A cluster that archives, under elections, compactions, crashes, bucket faults and a recovery.
//
// Every state that the archive gives must be the one that the members had. What it cannot give must
// be a gap that the leader reports, and elections and compactions alone may cause none.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateArchive(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
