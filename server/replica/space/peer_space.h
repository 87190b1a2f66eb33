// PeerSpace: which members have disk space and are willing to lead, by their latest reports
// (integrity/integrity.h). It includes this member.
//
// Threads: any; the mutex is not held across calls. Bound: one entry per member that has reported.
#pragma once

#include <map>
#include <span>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "raft/types.h"

namespace pintle::server::replica {

class PeerSpace {
 public:
  // A member that has not reported for this long is considered down.
  static constexpr absl::Duration kSilentAfter = absl::Seconds(5);

  struct Report {
    absl::Time at;
    bool short_of_room = false;
    bool keeps_alarm = false;  // for its quota
    bool avoids_leadership = false;
  };
  using Reports = std::map<raft::MemberId, Report>;

  void Tick(absl::Time now);
  // True: the member's disk has become full, or has space again.
  bool Record(raft::MemberId member, bool short_of_room, bool keeps_alarm, bool avoids_leadership);
  // Forgets the members that are down, and returns the others.
  Reports DropSilent();

  bool IsFull(raft::MemberId member) const;
  // Both are false for a member that has not reported.
  bool AvoidsLeadership(raft::MemberId member) const;
  bool IsWillingToLead(raft::MemberId member) const;
  // Whether the voters that are up and have disk space form a quorum, not counting `without`.
  bool QuorumHasSpace(std::span<const raft::MemberId> voters, raft::MemberId without) const;

 private:
  mutable base::Mutex mutex_;
  Reports reports_ ABSL_GUARDED_BY(mutex_);
  absl::Time now_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  absl::Time first_tick_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteFuture();
};

}  // namespace pintle::server::replica
