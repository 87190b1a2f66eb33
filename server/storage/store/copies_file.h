// The copies of a segment's unreadable records, as a file beside it (docs/formats/segments.md). It
// exists while the segment cannot be rewritten, because the copies' source may be lost next. Pure.
#pragma once

#include <string>
#include <string_view>

#include "server/storage/store/segment.h"
#include "server/storage/store/segment_damage.h"

namespace pintle::server::storage {

std::string EncodeCopies(const SegmentDamage::Copies& copies, const SegmentInfo& info);
// Empty if the file is damaged or belongs to another segment.
SegmentDamage::Copies DecodeCopies(std::string_view file, const SegmentInfo& info);

}  // namespace pintle::server::storage
