// Situations that random seeds reach too rarely, each under several timings.
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <cstdint>

#include "tests/sim/diagnosis_simulation.h"

namespace pintle::sim {
namespace {

// Returns how many directories the members have set aside by themselves.
uint64_t RunScript(DiagnosisScript script, uint64_t seed) {
  spdlog::set_level(spdlog::level::off);
  Outcome outcome = SimulateDiagnosisScript(script, seed, Plan{});
  EXPECT_TRUE(outcome.violation.ok()) << "timing " << seed << ": " << outcome.violation;
  return outcome.faults["diagnosis-set-aside"];
}

constexpr uint64_t kTimings = 8;

TEST(DiagnosisScripts, AMemberYieldsOnlyOnceItsDiskHasWhatItApplied) {
  for (uint64_t seed = 1; seed <= kTimings; ++seed)
    EXPECT_EQ(RunScript(DiagnosisScript::kRollbackBesideHangingDisk, seed), 0U) << seed;
}

TEST(DiagnosisScripts, AMemberThatMissedAWholeChainSetsItsDataAsideAndRejoins) {
  for (uint64_t seed = 2; seed <= 2 * kTimings; seed += 2)  // these clusters begin with epochs
    EXPECT_EQ(RunScript(DiagnosisScript::kLongAbsence, seed), 1U) << seed;
}

TEST(DiagnosisScripts, AForkBeforeTheOldestEpochLosesNoWrite) {
  uint64_t set_aside = 0;
  for (uint64_t seed = 1; seed <= 2 * kTimings; ++seed)
    set_aside += RunScript(DiagnosisScript::kForkBeforeLongAbsence, seed);
  EXPECT_GT(set_aside, 0U);
}

}  // namespace
}  // namespace pintle::sim
