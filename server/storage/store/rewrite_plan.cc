#include "server/storage/store/rewrite_plan.h"

#include <cstddef>
#include <functional>
#include <optional>

namespace pintle::server::storage {
namespace {

// Small files are merged when there are this many too many, down to half as many.
constexpr uint64_t kSpareSegments = 16;
// Bounds what one rewrite reads, in full segments.
constexpr uint64_t kMaxInputSegments = 4;

// With more than two for each full segment of data, some two neighbours fit into one.
bool HasTooMany(const Segments& segments, const SegmentUsage& usage, uint64_t segment_bytes,
                uint64_t spare) {
  return segments.size() > 2 * (usage.live_bytes + usage.garbage_bytes) / segment_bytes + spare;
}

bool IsMostlyGarbage(const Segment& segment) {
  return segment.garbage_bytes() >= segment.live_bytes();
}

using MayRewrite = std::function<bool(const Segment&)>;

std::optional<size_t> MostGarbage(const Segments& segments, const RewritePass& pass,
                                  const MayRewrite& may_rewrite) {
  std::optional<size_t> best;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (segments[i].dead->count() == 0 || !may_rewrite(segments[i])) continue;
    if (pass.thorough && segments[i].file->number >= pass.first_new_segment) continue;
    if (!best || segments[i].garbage_share() > segments[*best].garbage_share()) best = i;
  }
  return best;
}

std::optional<size_t> SmallestPair(const Segments& segments, uint64_t segment_bytes,
                                   const MayRewrite& may_rewrite) {
  std::optional<size_t> best;
  uint64_t limit = segment_bytes;
  for (size_t i = 0; i + 1 < segments.size(); ++i) {
    const uint64_t bytes = segments[i].live_bytes() + segments[i + 1].live_bytes();
    if (bytes > limit || !may_rewrite(segments[i]) || !may_rewrite(segments[i + 1])) continue;
    best = i;
    limit = bytes;
  }
  return best;
}

// A neighbour joins if it is worth rewriting anyway, or at most doubles what is written. A record
// is therefore copied by merges only a logarithmic number of times.
std::span<const Segment> WithNeighbours(const Segments& segments, size_t begin, size_t end,
                                        uint64_t segment_bytes, const MayRewrite& may_rewrite) {
  uint64_t live = 0;
  uint64_t input = 0;
  const auto add = [&](const Segment& segment) {
    live += segment.live_bytes();
    input += segment.file->record_bytes;
  };
  const auto joins = [&](const Segment& segment) {
    return may_rewrite(segment) && live + segment.live_bytes() <= segment_bytes &&
           input + segment.file->record_bytes <= kMaxInputSegments * segment_bytes &&
           (IsMostlyGarbage(segment) || segment.live_bytes() <= live);
  };
  for (size_t i = begin; i < end; ++i) add(segments[i]);
  for (;;) {
    if (begin > 0 && joins(segments[begin - 1])) {
      add(segments[--begin]);
    } else if (end < segments.size() && joins(segments[end])) {
      add(segments[end++]);
    } else {
      return std::span(segments).subspan(begin, end - begin);
    }
  }
}

}  // namespace

SegmentUsage UsageOf(const Segments& segments, uint64_t segment_bytes) {
  SegmentUsage usage;
  for (const Segment& segment : segments) {
    usage.live_bytes += segment.live_bytes();
    usage.garbage_bytes += segment.garbage_bytes();
  }
  usage.too_many_files = HasTooMany(segments, usage, segment_bytes, kSpareSegments);
  return usage;
}

std::span<const Segment> PlanRewrite(const Segments& segments, uint64_t segment_bytes,
                                     const RewritePass& pass, bool spare_frozen) {
  const MayRewrite may_rewrite = [&](const Segment& segment) {
    return !pass.skipped.contains(segment.file->number) && !segment.lacks_records() &&
           !(spare_frozen && segment.file->frozen_readers > 0);
  };
  const SegmentUsage usage = UsageOf(segments, segment_bytes);
  uint64_t garbage_bytes = 0;  // that this pass can free
  for (const Segment& segment : segments) {
    if (may_rewrite(segment)) garbage_bytes += segment.garbage_bytes();
  }
  const std::optional<size_t> best = MostGarbage(segments, pass, may_rewrite);
  if (best &&
      (pass.thorough || IsMostlyGarbage(segments[*best]) || garbage_bytes > usage.live_bytes / 2)) {
    return pass.merges ? WithNeighbours(segments, *best, *best + 1, segment_bytes, may_rewrite)
                       : std::span(segments).subspan(*best, 1);
  }
  if (!pass.merges || !HasTooMany(segments, usage, segment_bytes, kSpareSegments / 2)) return {};
  const std::optional<size_t> pair = SmallestPair(segments, segment_bytes, may_rewrite);
  if (!pair) return {};
  return WithNeighbours(segments, *pair, *pair + 2, segment_bytes, may_rewrite);
}

}  // namespace pintle::server::storage
