// SpaceReport: what fills the store, for `pintle status` and the metrics. Its text is safe to
// print, except for key_roots.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace pintle::server::replica {

// The steps on the way to the quota, in percent of it (docs/decisions/0045-full-store.md).
inline constexpr int kTrackGrowthPercent = 50, kCompactEarlyPercent = 65, kNameGrowthPercent = 70,
                     kNearlyFullPercent = 80, kBlockGrowthPercent = 85, kClearAlarmPercent = 90;

constexpr int64_t PercentOf(int64_t bytes, int percent) {
  return bytes / 100 * percent + bytes % 100 * percent / 100;  // This order cannot overflow.
}

struct SpaceReport {
  // The write filter names these groups of keys (space/write_filter.h).
  std::string fastest_growing{};         // empty below kNameGrowthPercent
  std::vector<std::string> blocked{};    // those that may not grow
  std::vector<std::string> key_roots{};  // the prefixes below which it knows groups; sorted
  std::map<std::string, std::pair<int64_t, int64_t>> budgets{};  // by prefix: used, and the limit
};

}  // namespace pintle::server::replica
