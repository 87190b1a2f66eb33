#include "server/archive/writer/running_time.h"

#include <algorithm>
#include <vector>

namespace pintle::server::archive {
namespace {

// Steps back count too, so that the differences between the members' clocks cancel out.
bool IsSmallStep(const FileName& from, const FileName& to, absl::Duration max_step) {
  return !EndsBefore(to, from) && to.first <= from.last + 1 &&
         absl::AbsDuration(to.time - from.time) <= max_step;
}

}  // namespace

void ExtendSteadyRuns(std::vector<SteadyRun>& runs, const FileName& segment,
                      absl::Duration max_step) {
  if (!runs.empty() && IsSmallStep(runs.back().last, segment, max_step)) {
    runs.back().last = segment;
  } else {
    runs.push_back({segment, segment});
  }
}

absl::Duration RunningTimeSince(const FileName& file, std::vector<SteadyRun> runs,
                                absl::Duration max_step) {
  std::ranges::sort(runs, EndsBefore, &SteadyRun::first);
  absl::Duration passed;
  FileName reached = file;
  for (const auto& [first, last] : runs) {
    if (!EndsBefore(reached, last)) continue;
    if (EndsBefore(reached, first)) {
      passed += last.time - (IsSmallStep(reached, first, max_step) ? reached.time : first.time);
    } else if (first.time <= reached.time && reached.time <= last.time) {
      passed += last.time - reached.time;
    }
    reached = last;
  }
  return passed;
}

}  // namespace pintle::server::archive
