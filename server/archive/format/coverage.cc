#include "server/archive/format/coverage.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace pintle::server::archive {

std::vector<Span> SpansOf(const std::vector<FileName>& segments) {
  std::vector<Span> spans;
  spans.reserve(segments.size());
  for (const FileName& segment : segments) spans.push_back({segment.first, segment});
  return MergeSpans(std::move(spans));
}

std::vector<Span> MergeSpans(std::vector<Span> spans) {
  std::ranges::sort(spans, {}, &Span::first);
  std::vector<Span> merged;
  for (const Span& span : spans) {
    if (merged.empty() || span.first > merged.back().end.last + 1) {
      merged.push_back(span);
    } else {
      merged.back().end = std::max(merged.back().end, span.end, EndsBefore);
    }
  }
  return merged;
}

std::vector<Interval> IntervalsOf(std::vector<FileName> bases, const std::vector<Span>& merged) {
  std::ranges::sort(bases, EndsBefore);
  std::vector<Interval> intervals;
  for (const FileName& base : bases) {
    if (intervals.empty() || base.last > intervals.back().end.last)
      intervals.push_back({base, base});
    FileName& end = intervals.back().end;
    end = std::max(end, base, EndsBefore);
    for (const Span& span : merged) {
      if (span.first <= end.last + 1) end = std::max(end, span.end, EndsBefore);
    }
  }
  return intervals;
}

std::vector<Gap> GapsBetween(const std::vector<Interval>& intervals) {
  std::vector<Gap> gaps;
  for (size_t i = 1; i < intervals.size(); ++i) {
    PINTLE_CHECK(intervals[i - 1].end.last < intervals[i].base.last, "intervals do not touch");
    gaps.push_back({PointOf(intervals[i - 1].end), PointOf(intervals[i].base)});
  }
  return gaps;
}

}  // namespace pintle::server::archive
