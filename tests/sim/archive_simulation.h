// A cluster that archives, under elections, compactions, crashes, bucket faults, wrong clocks, slow
// first uploads, damaged files and a recovery.
//
// Every state whose bytes exist must be restored as the members had it. A time gives the state of
// that time, or fails for a reason. Retention must remove what is old in true time, and nothing
// else. The leader must report every gap, and elections and compactions alone may cause none.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateArchive(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
