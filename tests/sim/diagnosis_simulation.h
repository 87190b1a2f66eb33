// Holds a cluster in a state with up to two faults, and judges `pintle status` and its advice by
// what is true (README.md).
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateDiagnosis(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
