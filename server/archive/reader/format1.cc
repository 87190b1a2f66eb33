#include "server/archive/reader/format1.h"

#include <algorithm>

namespace pintle::server::archive {
namespace {

bool IsFormat1(const FileName& file) { return !file.has_epoch(); }

}  // namespace

bool IsOnPath(const FileName& file, const replica::EpochChain& chain) {
  if (!IsFormat1(file)) return IsWithin(file, chain);
  const replica::Epoch* const first = chain.Find(1);
  return first == nullptr || file.last <= first->start.revision;
}

bool HasEpochOfName(const FileName& name, const replica::EpochChain& chain) {
  if (chain.empty()) return IsFormat1(name);
  return chain.epochs.back().number == name.epoch_number && chain.epochs.back().id == name.epoch_id;
}

bool IsUnverifiedContinuation(const FileName& name, const Contents& segment) {
  // The segment with the first epoch continues a file of format 1, although it has format 2.
  const replica::Epoch* const first = segment.origin.epochs.Find(1);
  const bool follows_format1 =
      IsFormat1(name) || (first != nullptr && name.first - 1 <= first->parent_end.revision);
  return follows_format1 && name.has_records() && segment.previous_witness == 0;
}

bool RecordsChanges(const FileName& file) { return !IsFormat1(file); }

bool IsCopyWithin(const FileName& file, absl::Time until) {
  return file.time <= until || (IsFormat1(file) && until == absl::InfinitePast());
}

bool NeedsCopyIn(const FileName& segment, const FileName& base, int64_t revision,
                 absl::Time until) {
  if (std::min(segment.first, segment.last) > revision) return false;
  if (EndsBefore(base, segment)) return true;
  // Only a clock says that this segment has older users than a base of its revision. That clock
  // counts only if the moment is a time at that very revision.
  const bool is_time = until != absl::InfiniteFuture() && until != absl::InfinitePast();
  return segment.last == base.last && IsFormat1(base) && (revision > base.last || !is_time);
}

// A writer of format 1 that was not current named a segment after its latest mark. That mark may be
// late, or belong to another revision than the last, and only the contents tell.
NamedTime WeighNamedTime(const FileName& segment, const absl::StatusOr<Contents>& contents) {
  if (!IsFormat1(segment) || !segment.has_records()) return NamedTime::kAsNamed;
  if (!contents.ok()) return NamedTime::kUpperBound;
  const bool repeats_mark =
      std::ranges::count(contents->marks, segment.time, &replica::TimeMark::time) > 0;
  return repeats_mark ? NamedTime::kNothing : NamedTime::kAsNamed;
}

bool MayHaveFalseBound(const FileName& segment, absl::Time low, absl::Time high, bool is_near) {
  if (!IsFormat1(segment)) return false;
  // The name may repeat a late mark, which bounds no later revision from above.
  if (segment.has_records()) return segment.time == high;
  // Without an epoch in the name, only the contents show that it was copied from another series.
  return is_near && (segment.time == low || segment.time == high);
}

// A writer of format 1 dated a base of a past revision one millisecond after that revision's
// segment.
bool HasCopiedTime(const FileName& base, const std::vector<FileName>& segments) {
  return IsFormat1(base) && std::ranges::any_of(segments, [&](const FileName& segment) {
           return segment.last == base.last && segment.time == base.time - absl::Milliseconds(1);
         });
}

}  // namespace pintle::server::archive
