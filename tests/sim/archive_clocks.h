// WrongClocks: when the wall clocks of a simulation were wrong, and what may follow from that.
//
// A minority of wrong clocks excuses nothing. Times may be refused only if a leader has not heard
// a majority of right clocks, or if a majority of them was wrong.
#pragma once

#include <algorithm>
#include <deque>
#include <vector>

#include "absl/time/time.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

struct WrongClocks {
  struct Episode {
    std::vector<SimMember::Place> places;
    absl::Duration error;
    absl::Time from;
    absl::Time to = absl::InfiniteFuture();
    bool has_majority = false;
  };
  // Members measure each other every few seconds, and a lost or cut link delays that.
  static constexpr absl::Duration kMeasuredWithin = absl::Seconds(12);
  // A smaller error looks like a pause between two leaders.
  static constexpr absl::Duration kObviousError = absl::Minutes(5);

  bool WasWrong(SimMember::Place place) const {
    return std::ranges::any_of(
        episodes, [&](const Episode& each) { return std::ranges::count(each.places, place) > 0; });
  }
  bool has_misdated() const {
    return std::ranges::any_of(episodes, [](const Episode& each) { return each.has_majority; });
  }
  bool HasDoubted(absl::Time from, absl::Time to) const {
    const auto first = std::ranges::lower_bound(doubts, from);
    return first != doubts.end() && *first <= to;
  }

  // Whether `time` may give a wrong state, because no reader could notice the wrong clock. It can
  // if the error is large, and right clocks have dated the files at both `first` and `last`.
  bool MayMislead(absl::Time time, absl::Time first, absl::Time last) const {
    absl::Duration shift = absl::Seconds(1);
    for (const Episode& each : episodes) {
      if (absl::AbsDuration(each.error) < kObviousError) shift += absl::AbsDuration(each.error);
    }
    return std::ranges::any_of(episodes, [&](const Episode& each) {
      const absl::Time to = each.to + kMeasuredWithin;
      const bool is_noticed = absl::AbsDuration(each.error) >= kObviousError && IsRightAt(first) &&
                              first < each.from && IsRightAt(last) && to < last;
      return each.has_majority && !is_noticed && each.from - shift <= time && time <= to + shift;
    });
  }
  bool IsRightAt(absl::Time time) const {
    return std::ranges::none_of(episodes, [&](const Episode& each) {
      return each.from <= time && time <= each.to + kMeasuredWithin;
    });
  }

  std::deque<Episode> episodes;
  std::vector<absl::Time> doubts;  // when a leader had not heard a majority of right clocks
};

}  // namespace pintle::sim
