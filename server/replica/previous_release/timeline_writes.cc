#include "server/replica/previous_release/timeline_writes.h"

#include <algorithm>
#include <cstdint>

namespace pintle::server::replica {

WriteCount WritesOnlyIn(const std::vector<Timeline::Ancestor>& lineage,
                        const std::vector<Timeline::Ancestor>& other) {
  using Ancestor = Timeline::Ancestor;
  WriteCount count;
  const auto add = [&count](int64_t writes) {
    count.writes += std::clamp<int64_t>(writes, 0, INT64_MAX - count.writes);
  };
  for (const Ancestor& own : lineage) {
    const auto theirs = std::ranges::find(other, own.id, &Ancestor::id);
    if (theirs == other.end()) {
      add(own.last_revision - own.first_revision);
      continue;
    }
    const int64_t shared =
        std::min(own.last_revision - own.unconfirmed, theirs->last_revision - theirs->unconfirmed);
    add(own.last_revision - std::max(shared, own.first_revision));
    count.is_exact = shared == std::min(own.last_revision, theirs->last_revision);
    return count;
  }
  count.is_exact = false;
  return count;
}

}  // namespace pintle::server::replica
