#include "server/replica/space/peer_space.h"

#include <algorithm>
#include <cstddef>

namespace pintle::server::replica {

void PeerSpace::Tick(absl::Time now) {
  const base::MutexLock lock(mutex_);
  now_ = now;
  first_tick_ = std::min(first_tick_, now);
}

bool PeerSpace::Record(raft::MemberId member, bool short_of_room, bool keeps_alarm,
                       bool avoids_leadership) {
  const base::MutexLock lock(mutex_);
  Report& report = reports_[member];
  const bool changed = report.short_of_room != short_of_room;
  report = {.at = now_,
            .short_of_room = short_of_room,
            .keeps_alarm = keeps_alarm,
            .avoids_leadership = avoids_leadership};
  return changed;
}

PeerSpace::Reports PeerSpace::DropSilent() {
  const base::MutexLock lock(mutex_);
  std::erase_if(reports_,
                [now = now_](const auto& one) { return now - one.second.at > kSilentAfter; });
  return reports_;
}

bool PeerSpace::IsFull(raft::MemberId member) const {
  const base::MutexLock lock(mutex_);
  const auto report = reports_.find(member);
  return report != reports_.end() && report->second.short_of_room;
}

bool PeerSpace::AvoidsLeadership(raft::MemberId member) const {
  const base::MutexLock lock(mutex_);
  const auto report = reports_.find(member);
  return report != reports_.end() && report->second.avoids_leadership;
}

bool PeerSpace::IsWillingToLead(raft::MemberId member) const {
  const base::MutexLock lock(mutex_);
  const auto report = reports_.find(member);
  return report != reports_.end() && !report->second.avoids_leadership;
}

bool PeerSpace::QuorumHasSpace(std::span<const raft::MemberId> voters,
                               raft::MemberId without) const {
  const base::MutexLock lock(mutex_);
  size_t with_space = 0;
  for (const raft::MemberId voter : voters) {
    const auto report = reports_.find(voter);
    const bool reported = report != reports_.end();
    if (voter == without || (reported && report->second.short_of_room)) continue;
    // Right after our start, a voter has had no time to report.
    const absl::Time heard = reported ? report->second.at : absl::InfinitePast();
    if (now_ <= std::max(heard, first_tick_) + kSilentAfter) ++with_space;
  }
  return with_space > voters.size() / 2;
}

}  // namespace pintle::server::replica
