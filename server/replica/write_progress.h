// WriteProgress: how far a member's log is, and how long its writes have been waiting. A plain
// value, at most one tick old (core/stall_watch.h).
#pragma once

#include <compare>
#include <cstdint>

#include "absl/time/time.h"

namespace pintle::server::replica {

// Ordered as Raft orders logs in an election.
struct LogPosition {
  uint64_t term = 0;
  uint64_t index = 0;

  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct WriteProgress {
  static constexpr absl::Duration kLogStallsAfter = absl::Seconds(5);  // as etcdctl times out
  static constexpr absl::Duration kStoreStallsAfter = absl::Seconds(30);

  LogPosition last{};
  LogPosition committed{};
  uint64_t synced_index = 0;
  absl::Duration sync_wait{};    // of the oldest pending sync of the WAL
  absl::Duration commit_wait{};  // of the oldest uncommitted entry, while there is a leader
  absl::Duration store_wait{};   // of the store's current write

  bool sync_stalls() const { return sync_wait >= kLogStallsAfter; }
  bool commit_stalls() const { return commit_wait >= kLogStallsAfter; }
  bool store_stalls() const { return store_wait >= kStoreStallsAfter; }
  bool cannot_commit() const { return sync_stalls() || commit_stalls(); }
};

}  // namespace pintle::server::replica
