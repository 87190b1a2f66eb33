// Which segments to rewrite next (docs/decisions/0025-disk-writes.md). Pure.
#pragma once

#include <cstdint>
#include <span>

#include "server/storage/store/rewritable.h"
#include "server/storage/store/segment.h"

namespace pintle::server::storage {

// `segment_bytes`: the size of a full segment.
SegmentUsage UsageOf(const Segments& segments, uint64_t segment_bytes);

// Adjacent segments whose live records go into one new segment. Empty: there are none.
// `spare_frozen`: not those that a frozen reader holds.
std::span<const Segment> PlanRewrite(const Segments& segments, uint64_t segment_bytes,
                                     const RewritePass& pass, bool spare_frozen);

}  // namespace pintle::server::storage
