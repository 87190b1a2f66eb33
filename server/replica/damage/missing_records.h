// MissingRecords: what one damaged segment lacks, as far as its key list or the key index can tell,
// and whether a peer's record is one of those. A plain value.
#pragma once

#include <vector>

#include "kv/read_view.h"
#include "kv/record/gap.h"
#include "server/replica/damage/record_messages.h"
#include "server/storage/store/repairable.h"

namespace pintle::server::replica {

// Drops the records that, as `view` shows, a compaction at that revision removes. False: it cannot
// tell of some that are left.
bool DropCompacted(std::vector<RecordCopy>& records, int64_t compacted, const kv::ReadView& view);

struct MissingRecords {
  // `view` is of the segment's store.
  static MissingRecords Of(const storage::DamagedSegment& segment, const kv::ReadView& view);

  // At most one of the two has elements. Ascending.
  std::vector<kv::RecordOutline> known;
  std::vector<kv::RevisionSpan> unknown;

  bool empty() const { return known.empty() && unknown.empty(); }
  // For one request.
  std::vector<kv::RevisionSpan> SpansFrom(kv::Revision from) const;
  std::vector<RecordCopy> CachedIn(const kv::ReadView& view) const;
  bool Includes(const RecordCopy& copy) const;
};

}  // namespace pintle::server::replica
