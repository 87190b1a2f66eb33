#include "server/replica/workers/succession.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"

namespace pintle::server::replica {

bool Succession::MustChoose(const raft::ConfState& conf) const {
  return std::ranges::any_of(conf.voters, [this](raft::MemberId voter) {
    return peers_.IsFull(voter) || peers_.AvoidsLeadership(voter);
  });
}

raft::MemberId Succession::Successor(const raft::Status& status) const {
  raft::MemberId best = raft::kNoMember;
  std::pair<bool, raft::Index> best_rank;
  for (const raft::PeerStatus& peer : status.peers) {
    const bool in_sync = peer.state == raft::ProgressState::kReplicate && peer.recently_active &&
                         !peer.store_needs_snapshot && !peer.behind_log;
    if (!in_sync || !raft::IsVoter(status.conf_state, peer.id) || peers_.IsFull(peer.id)) continue;
    const std::pair rank(!peers_.AvoidsLeadership(peer.id), peer.match_index);
    if (best != raft::kNoMember && rank <= best_rank) continue;
    best = peer.id;
    best_rank = rank;
  }
  return best;
}

// A transfer that fails blocks proposals, or costs an election if the successor cannot reach a
// quorum. So the successor must have what was committed an election timeout ago, and each attempt
// doubles the pause before the next. The first wait also lets move-leader see its result.
raft::MemberId Succession::Tick(absl::Time now, const raft::RawNode& node) {
  if (!options_.avoid_leadership) return raft::kNoMember;
  const raft::SoftState state = node.soft_state();
  const bool follows = state.role == raft::Role::kFollower && state.leader != raft::kNoMember;
  follows_since_ = follows ? std::min(follows_since_, now) : absl::InfiniteFuture();
  if (now - follows_since_ >= kShortestPause * options_.election_timeout()) {
    pause_ = kShortestPause;
    next_look_ = now;
  }
  if (state.role != raft::Role::kLeader) {
    committed_at_last_look_.reset();
    return raft::kNoMember;
  }
  const std::optional<raft::Index> due = committed_at_last_look_;
  if (!due) {
    committed_at_last_look_ = node.commit_index();
    next_look_ = std::max(next_look_, now + options_.election_timeout());
  }
  if (now < next_look_ || state.handing_over) return raft::kNoMember;
  const raft::Status status = node.GetStatus();
  const raft::MemberId successor = Successor(status);
  // Only to one that has said that it is willing, or leadership could go round in circles.
  if (successor == raft::kNoMember || !peers_.IsWillingToLead(successor)) return raft::kNoMember;
  const bool keeps_up =
      std::ranges::find(status.peers, successor, &raft::PeerStatus::id)->match_index >= due;
  committed_at_last_look_ = node.commit_index();
  next_look_ = now + (keeps_up ? pause_ : 1) * options_.election_timeout();
  if (!keeps_up) return raft::kNoMember;
  pause_ = std::min(2 * pause_, kLongestPause);
  return successor;
}

}  // namespace pintle::server::replica
