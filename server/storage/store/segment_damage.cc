#include "server/storage/store/segment_damage.h"

#include <algorithm>

namespace pintle::server::storage {

bool SegmentDamage::InHole(kv::Revision revision) const {
  const auto hole = std::ranges::lower_bound(holes, revision, {}, &kv::RevisionSpan::last);
  return hole != holes.end() && hole->Contains(revision);
}

uint64_t SegmentDamage::Missing(const DeadSet& dead) const {
  uint64_t accounted = copies.size();
  for (const kv::Revision revision : dead.revisions()) {
    if (InHole(revision) && !copies.contains(revision)) ++accounted;
  }
  return lost_count - std::min(lost_count, accounted);
}

std::optional<kv::Gap> SegmentDamage::FirstGap(const DeadSet& dead, kv::RevisionSpan span) const {
  if (!lost) return Missing(dead) == 0 ? std::nullopt : std::optional(kv::Gap{span});
  DeadSet::Cursor is_dead(dead);
  for (auto at = std::ranges::lower_bound(*lost, span.first, {}, &kv::RecordOutline::revision);
       at != lost->end() && at->revision <= span.last; ++at) {
    if (!is_dead.Contains(at->revision) && !copies.contains(at->revision))
      return kv::Gap{{at->revision, at->revision}, *at};
  }
  return std::nullopt;
}

}  // namespace pintle::server::storage
