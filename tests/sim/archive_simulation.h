// A cluster that archives, under elections, compactions, crashes, bucket faults, wrong clocks, slow
// first uploads and damaged files. In the middle, it may be
// cloned, rolled back, emptied or recovered, and both histories then use the same location.
//
// tests/sim/README.md lists what is checked.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateArchive(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
