// What a time means among clock readings of which some may be wrong. Pure.
//
// The readings are in the order of their revisions, so a step back shows a wrong clock: it was
// ahead before the step, or behind after it. A running cluster leaves a reading every minute, so a
// jump of the same size on only one side tells which. Otherwise, both explanations count.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "absl/time/time.h"

namespace pintle::server::archive {

// Between two readings. After a longer one, the cluster was down or its clock has jumped.
inline constexpr absl::Duration kLongestPause = absl::Minutes(3);
// Members' clocks differ, and they apply a write at different times.
inline constexpr absl::Duration kHarmlessStep = absl::Seconds(1);

struct TimePlaces {
  // How many of the readings may have been taken by that time. Not empty.
  std::set<size_t> counts;
  bool is_contradicted = false;  // by readings that were taken for wrong
};

// `now`: by the reader's clock; may be infinite.
TimePlaces PlaceTime(const std::vector<absl::Time>& readings, absl::Time time, absl::Time now);

}  // namespace pintle::server::archive
