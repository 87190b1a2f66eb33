// A cluster whose disks are damaged without limit, and whose members may be lost for good.
//
// It may end unavailable, but:
//   1. No client gets a wrong value, and an unreadable key is never reported as absent.
//   2. No member removes the last readable copy of a live record.
//   3. If the logs are whole, a quorum runs, and each live record has a readable copy on a running
//      member, every member becomes whole without an operator.
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` and `crash_at` count.
Outcome SimulateDamage(uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
