// Gap: live records that a backend holds but cannot read (docs/decisions/0031-record-repair.md).
//
// A backend reports one as a DATA_LOSS status, so a reader that does not know about gaps fails. Any
// other DATA_LOSS means wrong content, which copies of single records cannot repair.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "kv/types.h"

namespace pintle::kv {

// Inclusive.
struct RevisionSpan {
  Revision first;
  Revision last;

  bool Contains(Revision revision) const { return first <= revision && revision <= last; }
};

Revision RevisionAfter(Revision revision);
Revision RevisionBefore(Revision revision);

// What is known of one record without its value.
struct RecordOutline {
  Revision revision;
  std::string key;
  bool tombstone = false;
  uint64_t record_bytes = 0;  // of the encoded pair
  // Zero in a tombstone. The key index knows them only of a key's newest version.
  int64_t create_revision = 0;
  int64_t version = 0;
  LeaseId lease;

  // Whether `encoded` can be this record.
  bool Matches(std::string_view encoded) const;
};

struct Gap {
  RevisionSpan span;
  // Set: the gap is exactly this record. Otherwise it holds any number of records, of any keys.
  std::optional<RecordOutline> record{};
};

absl::Status UnreadableError(std::string_view message, const Gap& gap);
// For a request that a gap of unknown keys, up to that revision, could affect.
absl::Status UnknownKeysError(int64_t through);
bool IsUnreadable(const absl::Status& status);

// Like BackendReader::Scan over the records in `span`, but it passes each gap to `visit_gap`, in
// order, and continues behind it. Ends when either function returns false.
absl::Status ScanAroundGaps(
    const BackendReader& reader, RevisionSpan span,
    const std::function<bool(std::string_view key, std::string_view value)>& visit,
    const std::function<bool(const Gap& gap, const absl::Status& error)>& visit_gap);

inline constexpr Revision kLastRevision{INT64_MAX - 1, 0};

}  // namespace pintle::kv
