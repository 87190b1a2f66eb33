// Holds a cluster in a state with up to two faults, and judges `pintle status` and its advice by
// what is true (README.md).
#pragma once

#include <cstdint>

#include "tests/sim/simulation.h"

namespace pintle::sim {

// Of `plan`, only `tell` counts.
Outcome SimulateDiagnosis(uint64_t seed, const Plan& plan);

// Fixed faults in a cluster of three. The seed only varies latencies, sizes and the feature level.
enum class DiagnosisScript : uint8_t {
  // A member applies a write while its disk hangs, and the other two disks are rolled back.
  kRollbackBesideHangingDisk,
  // A member is away for more elections than the epoch chain holds.
  kLongAbsence,
  // The same, after the others have been rolled back to before its last writes.
  kForkBeforeLongAbsence,
};
Outcome SimulateDiagnosisScript(DiagnosisScript script, uint64_t seed, const Plan& plan);

}  // namespace pintle::sim
