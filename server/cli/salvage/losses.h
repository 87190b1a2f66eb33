// Losses: how a salvaged backup may differ from what the member held. A plain value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "kv/record/gap.h"

namespace pintle::server::cli {

struct Losses {
  using Revisions = std::map<std::string, int64_t>;  // by key

  // Current values. The backup does not have these keys.
  Revisions values;
  std::multimap<std::string, int64_t> old_versions;
  // Revisions whose keys are unknown.
  std::vector<kv::RevisionSpan> spans;
  // The backup has these versions, which a record in `spans` may have replaced or deleted.
  Revisions maybe_outdated;
  // The backup lacks these keys, which a record in `spans` wrote and a compaction may have removed.
  Revisions maybe_missing;
  // The keys that WAL entries with an unknown outcome may write, with the first such entry's index.
  std::map<std::string, uint64_t> undecided;
  // Sentences, about the WAL or the whole store.
  std::vector<std::string> others;

  bool affects_current_state() const {
    return !values.empty() || !spans.empty() || !undecided.empty() || !others.empty();
  }
  bool any() const { return affects_current_state() || !old_versions.empty(); }
  // A line for each loss, with keys escaped as in C.
  std::string Text() const;
};

}  // namespace pintle::server::cli
