// Compares the changes that an archive gives, and the values before them, with the model.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "server/archive/reader/change_source.h"
#include "tests/sim/archive_model.h"
#include "tests/sim/random.h"

namespace pintle::sim {

// For some of the keys. The history must have every revision from `after` through `through`.
absl::Status CheckArchivedChanges(const server::archive::ChangeSource& source,
                                  const History& history, int64_t after, int64_t through,
                                  SimRandom& random);

}  // namespace pintle::sim
