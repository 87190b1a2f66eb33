// Which revisions a series can restore, by the names of its files alone. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "server/archive/format/names.h"
#include "server/archive/report.h"

namespace pintle::server::archive {

// Segments that touch or overlap.
struct Span {
  int64_t first = 0;
  FileName end;
};

// From a base, as far as segments and later bases continue it.
struct Interval {
  FileName base;
  FileName end;
};

std::vector<Span> SpansOf(const std::vector<FileName>& segments);
std::vector<Span> MergeSpans(std::vector<Span> spans);
// In order, with a gap between each two.
std::vector<Interval> IntervalsOf(std::vector<FileName> bases, const std::vector<Span>& merged);
std::vector<Gap> GapsBetween(const std::vector<Interval>& intervals);

inline Point PointOf(const FileName& file) { return {file.last, file.time}; }

}  // namespace pintle::server::archive
