// What all reads of a range share: the key-index root that they read, and the revision.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "kv/command.h"
#include "kv/errors.h"
#include "kv/index/key_index.h"
#include "kv/record/record_reader.h"

namespace pintle::kv {

// What a range is read from.
struct RangeSource {
  KeyTree::Root root;
  int64_t revision = 0;  // of the newest change in `root`; goes into the response
  int64_t compact_revision = 0;
  const RecordReader& records;
  const KeyIndex* writer = nullptr;  // if `root` is its current one: it remembers the last key
};

// The revision that a request reads at, or ErrFutureRevision, ErrCompacted.
inline absl::StatusOr<int64_t> ReadRevision(const RangeSource& source,
                                            const RangeRequest& request) {
  if (request.revision > source.revision) return ErrFutureRevision();
  const int64_t at = request.revision <= 0 ? source.revision : request.revision;
  if (at < source.compact_revision) return ErrCompacted();
  return at;
}

}  // namespace pintle::kv
