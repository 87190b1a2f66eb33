// A recovery or a restore beside a partitioned majority, with writes on both sides.
//
// When the network heals, exactly the expected timeline must keep serving. The operator then
// resumes the other. Each must have all writes that it acknowledged, and no revision may have been
// acknowledged twice.
//
// Other seeds run a copy beside its cluster, which must stop neither, or roll a disk back, after
// which one history must serve and both must keep their writes. Wall clocks may be stepped.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateTimelines(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
