// Empties the disks of any subset of the members, starts all in any order and with any delays, and
// checks the rules of docs/decisions/0039-founding.md.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

Outcome SimulateFounding(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
