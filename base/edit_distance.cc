#include "base/edit_distance.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace pintle::base {

size_t EditDistance(std::string_view from, std::string_view to, size_t most) {
  if (from.size() >= to.size() + most || to.size() >= from.size() + most) return most;
  std::vector<size_t> row(to.size() + 1), above(row), two_above(row);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= from.size(); ++i) {
    two_above.swap(above);
    above.swap(row);
    row[0] = i;
    for (size_t j = 1; j <= to.size(); ++j) {
      const size_t changed = above[j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
      row[j] = std::min({changed, above[j] + 1, row[j - 1] + 1});
      if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
        row[j] = std::min(row[j], two_above[j - 2] + 1);
    }
  }
  return std::min(row.back(), most);
}

}  // namespace pintle::base
