// The random models of models.h. PINTLE_SEED=N runs only that seed.
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/unit/base/rounds.h"
#include "tests/unit/server/undo/models.h"

namespace pintle::server::undo {
namespace {

void PlaySeeds(std::string (*play)(int seed)) {
  const char* const only = std::getenv("PINTLE_SEED");
  const int last = only == nullptr ? base::Rounds(1000) : std::stoi(only);
  for (int seed = only == nullptr ? 1 : last; seed <= last; ++seed) {
    const std::string violations = play(seed);
    ASSERT_TRUE(violations.empty()) << "PINTLE_SEED=" << seed << ": " << violations;
  }
}

TEST(UndoModel, ReversesOneUserAndLeavesTheChangesOfTheOther) { PlaySeeds(PlayTwoUsers); }
TEST(UndoModel, ReversesExactlyItsCommandsWhateverTheClockDoes) { PlaySeeds(PlayCommands); }
TEST(UndoModel, RestoresKeysAlikeInPartsOfAnySize) { PlaySeeds(PlayKeys); }

}  // namespace
}  // namespace pintle::server::undo
