// AutoCompactor: proposes compactions by itself, as etcd's compactor does (--auto-compaction-mode,
// --auto-compaction-retention).
//
//   periodic   keeps what is younger than `period`. The revision is noted ten times in each
//              min(period, 1 h); after the first period, and from then on every min(period, 1 h),
//              the leader compacts to what was noted a period ago
//   revision   every five minutes the leader compacts so that `revisions` are kept
//
// Every member notes revisions, only the leader compacts: a new leader goes on where the old one
// was. A refused compaction is tried again with the next note. Time is passed in; it need not come
// regularly.
//
// Threads: Tick from one; the outcomes of its proposals from any (one mutex). Owner: Member.
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>

#include "absl/time/time.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposer.h"

namespace pintle::server::replica {

class AutoCompactor {
 public:
  using Options = AutoCompactorOptions;
  AutoCompactor(Options options, Proposer& proposer) : options_(options), proposer_(proposer) {}

  // `newest`: the store's revision.
  void Tick(absl::Time now, bool is_leader, int64_t newest);
  // The highest revision that is outside the retention; `newest` if there is none.
  int64_t Limit(int64_t newest) const;

 private:
  // Under the lock. Returns the revision to compact to; 0: none is due.
  int64_t NotePeriodic(absl::Time now, int64_t newest);
  void Compact(int64_t revision, absl::Time now);

  const Options options_;
  Proposer& proposer_;
  mutable std::mutex mutex_;
  absl::Time next_ = absl::InfinitePast();
  std::deque<int64_t> noted_;  // at most as many as there are notes in a period
  int64_t expired_ = 0;        // the last note that has left them
  absl::Time last_success_ = absl::InfinitePast();
  int64_t last_revision_ = 0;
  bool first_ = true;  // the first compaction waits for a whole period
  bool under_way_ = false;
};

}  // namespace pintle::server::replica
