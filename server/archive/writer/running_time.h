// How much time has certainly passed since a file of format 1 was written, whatever the clocks did.
//
// A running cluster writes a segment at least once a minute. So a small step between the times of
// consecutive segments is time that has passed. A large one may be a clock's jump as well as a
// shutdown, and does not count. This needs no state, so it outlasts restarts and elections.
#pragma once

#include <vector>

#include "absl/time/time.h"
#include "server/archive/format/names.h"

namespace pintle::server::archive {

// Consecutive segments whose times differ by at most `max_step` from one to the next.
struct SteadyRun {
  FileName first;
  FileName last;
};

// Segments come in the order of EndsBefore.
void ExtendSteadyRuns(std::vector<SteadyRun>& runs, const FileName& segment,
                      absl::Duration max_step);
// `runs` may overlap, and have any order.
absl::Duration RunningTimeSince(const FileName& file, std::vector<SteadyRun> runs,
                                absl::Duration max_step);

}  // namespace pintle::server::archive
