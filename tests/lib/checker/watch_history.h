// WatchHistory: what each watch received, checked against all changes of the store.
//
// The changes come from one reference watch of all keys, which is itself checked: no revision is
// missing, and the versions of each key count up without a gap. No I/O; one thread. Errors describe
// the first violation.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace pintle::history {

struct WatchEvent {
  int64_t revision = 0;
  std::string key;
  int64_t version = 0;  // 0: deleted
  uint64_t value_hash = 0;
  // The mod_revision of prev_kv, 0 for none. Unset: not requested, or possibly compacted.
  std::optional<int64_t> previous;
};

struct WatchFilter {
  std::string key;
  std::string range_end;  // empty: only `key`
  bool puts = true;
  bool deletes = true;
};

// Events or a progress notification. Either claims to be all that matches in (after, through].
struct WatchResponse {
  WatchFilter filter;
  int64_t after = 0;
  int64_t through = 0;
  std::vector<WatchEvent> events;
};

class WatchHistory {
 public:
  // Whole revisions of the reference watch, from revision 2 on.
  absl::Status Learn(std::vector<WatchEvent> events);
  // Checked now, or by the Learn that reaches `through`.
  absl::Status Observe(WatchResponse response);

  int64_t revision() const { return changes_.empty() ? 1 : changes_.back().revision; }
  bool all_checked() const { return pending_.empty(); }

 private:
  absl::Status Check(const WatchResponse& response) const;

  std::vector<WatchEvent> changes_;
  std::map<std::string, WatchEvent> newest_;
  std::multimap<int64_t, WatchResponse> pending_;  // by `through`
};

}  // namespace pintle::history
