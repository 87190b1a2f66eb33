// SegmentDamage: which parts of a segment's file are unreadable, and the copies that stand in for
// their records until the segment is rewritten.
//
// Immutable once it is attached to its SegmentFile.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kv/record/gap.h"
#include "server/storage/store/dead_set.h"
#include "server/storage/store/record_buffer.h"

namespace pintle::server::storage {

struct SegmentDamage {
  std::string error;  // the first; empty if the file only lacks its key list
  // Ascending. Each reaches from one readable record to the next, without them.
  std::vector<kv::RevisionSpan> holes;
  uint64_t lost_count = 0;                             // of the records in the holes, dead ones too
  std::optional<std::vector<kv::RecordOutline>> lost;  // the same, if the key list is intact
  using Copies = std::map<kv::Revision, RecordBuffer::Record>;
  Copies copies;

  bool InHole(kv::Revision revision) const;
  // Live records that have no copy.
  uint64_t Missing(const DeadSet& dead) const;
  // The first of them in `span`, which lies in one hole. Without the key list, all of `span`.
  std::optional<kv::Gap> FirstGap(const DeadSet& dead, kv::RevisionSpan span) const;
};

}  // namespace pintle::server::storage
