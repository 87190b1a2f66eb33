#include "server/archive/reader/wrong_clocks.h"

#include <algorithm>
#include <cstdint>
#include <span>

namespace pintle::server::archive {
namespace {

// Idle segments have no order but their times, which can make a jump seem a little short.
bool CanUndoStep(absl::Duration jump, absl::Duration step) {
  return jump > kLongestPause && jump >= step * 0.9;
}

bool MatchesStep(absl::Duration jump, absl::Duration step) {
  return step > kLongestPause && jump >= step && jump <= step + kLongestPause;
}

// Which side of a doubtful step back was wrong.
enum class Suspect : uint8_t {
  kEarlier,
  kLater,
  kLaterCorrectedShort,  // the correction may have left the clock a little behind
};

// Finds the readings that are right under one explanation of the doubtful steps.
class RightReadings {
 public:
  RightReadings(const std::vector<absl::Time>& readings, absl::Time now, Suspect suspect)
      : readings_(readings), future_(now + kLongestPause) {
    for (size_t i = 0; i < readings.size();) {
      if (right_.empty() || readings[i] >= last() - kHarmlessStep) {
        right_.push_back(i++);
        continue;
      }
      const Extent ahead = IfAhead(i);
      const Extent behind = IfBehind(i, suspect);
      const bool was_ahead =
          ahead.has_jump == behind.has_jump ? suspect == Suspect::kEarlier : ahead.has_jump;
      if (last() > future_ && readings[i] <= future_) {
        // The clock may have gone from ahead to behind, which the next round finds.
        right_.resize(ahead.has_jump ? ahead.bound : CountUpTo(future_));
      } else if (was_ahead) {
        right_.resize(ahead.bound);
      } else {
        i = behind.bound;
      }
    }
    const size_t past = CountUpTo(future_);  // the clock may still be ahead
    if (past < right_.size() && JumpBefore(past) > kLongestPause) right_.resize(past);
  }

  void AddCounts(absl::Time time, std::set<size_t>& counts) const {
    const size_t before = CountUpTo(time);
    const size_t least = before == 0 ? 0 : right_[before - 1] + 1;
    // The wrong readings between two right ones may have been taken at any time between those.
    if (least < readings_.size())
      counts.insert({least, before < right_.size() ? right_[before] : readings_.size()});
    // A wrong clock has shown this time too. After a harmless step, the later place counts.
    std::vector<size_t> shown;
    for (size_t i = 1; i < readings_.size(); ++i) {
      if (readings_[i - 1] > time || time >= readings_[i] ||
          readings_[i] - readings_[i - 1] > kLongestPause || std::ranges::binary_search(right_, i))
        continue;
      if (!shown.empty() && Spread(shown.back(), i) <= kHarmlessStep) shown.pop_back();
      shown.push_back(i);
    }
    counts.insert(shown.begin(), shown.end());
  }

 private:
  // Of the wrong readings on one side of a step.
  struct Extent {
    size_t bound = 0;
    bool has_jump = false;  // at the bound
  };

  absl::Time last() const { return readings_[right_.back()]; }

  absl::Duration Spread(size_t begin, size_t end) const {
    const auto [earliest, latest] =
        std::ranges::minmax(std::span(readings_).subspan(begin, end - begin));
    return latest - earliest;
  }

  size_t CountUpTo(absl::Time time) const {
    size_t count = right_.size();
    while (count > 0 && readings_[right_[count - 1]] > time) --count;
    return count;
  }

  absl::Duration JumpBefore(size_t count) const {
    if (count == 0) return absl::ZeroDuration();
    return readings_[right_[count]] - readings_[right_[count - 1]];
  }

  // The bound is the number of readings that stay right.
  Extent IfAhead(size_t after_step) const {
    const absl::Duration step = last() - readings_[after_step];
    const size_t most = CountUpTo(readings_[after_step] + kHarmlessStep);
    if (CanUndoStep(JumpBefore(most), step)) return {most, true};
    for (size_t count = most; count > 0 && step > kLongestPause; --count) {
      if (MatchesStep(JumpBefore(count), step)) return {count, true};
    }
    return {most, false};
  }

  // The bound is the next right reading.
  Extent IfBehind(size_t after_step, Suspect suspect) const {
    const absl::Duration step = last() - readings_[after_step];
    size_t first = after_step;
    while (first < readings_.size() && readings_[first] < last() - kHarmlessStep) ++first;
    for (size_t i = after_step + 1; i < first && suspect == Suspect::kLaterCorrectedShort; ++i) {
      if (CanUndoStep(readings_[i] - readings_[i - 1], step) &&
          last() - readings_[i] <= kLongestPause)
        return {first, true};
    }
    for (size_t i = first; i < readings_.size(); ++i) {
      const absl::Duration jump = readings_[i] - readings_[i - 1];
      if (i == first ? CanUndoStep(jump, step) : MatchesStep(jump, step)) return {i, true};
      if (jump < -kLongestPause || step <= kLongestPause) break;
    }
    return {first, false};
  }

  const std::vector<absl::Time>& readings_;
  const absl::Time future_;
  std::vector<size_t> right_;  // indexes, ascending
};

}  // namespace

TimePlaces PlaceTime(const std::vector<absl::Time>& readings, absl::Time time, absl::Time now) {
  if (time > now) now = absl::InfiniteFuture();  // the reader's own clock may be behind
  TimePlaces places;
  for (const Suspect suspect : {Suspect::kEarlier, Suspect::kLater, Suspect::kLaterCorrectedShort})
    RightReadings(readings, now, suspect).AddCounts(time, places.counts);
  if (places.counts.empty()) places.counts.insert(readings.size());
  for (size_t i = 0; i < readings.size(); ++i) {
    places.is_contradicted |= (i < *places.counts.begin() && readings[i] > time + kHarmlessStep) ||
                              (i >= *places.counts.rbegin() && readings[i] < time - kHarmlessStep);
  }
  return places;
}

}  // namespace pintle::server::archive
