#include "server/replica/damage/snapshot_trial.h"

#include <algorithm>
#include <variant>

#include "base/log.h"

namespace pintle::server::replica {

void SnapshotTrial::Run(const std::vector<raft::MemberId>& voters) {
  const raft::SoftState state = raft_status_.Get().soft_state;
  // Before it leads: with --avoid-leadership, it would otherwise hand back before the next round.
  const raft::MemberId sender =
      std::ranges::count(voters, state.leader) > 0 ? state.leader : voters.front();
  if (sender_.exchange(sender.value()) == 0)
    base::LogInfo("member {:x} cannot send records; testing its snapshot", sender.value());
  if (state.role != raft::Role::kLeader) return;
  loop_mailbox_.Post([this, sender](Replica& replica) {
    const raft::Status status = replica.node().GetStatus();
    for (const raft::PeerStatus& peer : status.peers) {
      if (peer.id == sender && !peer.store_needs_snapshot && !peer.behind_log &&
          peer.state == raft::ProgressState::kReplicate)
        return loop_mailbox_.TransferLeadership(peer.id, [](raft::TransferOutcome) {});
    }
  });
}

void SnapshotTrial::End() {
  sender_ = 0;
  passed_ = false;
}

void SnapshotTrial::Request(std::span<raft::Message> messages) const {
  for (raft::Message& message : messages) {
    if (message.to.value() != sender_) continue;
    if (auto* response = std::get_if<raft::AppendEntriesResponse>(&message.body))
      response->needs_snapshot = true;
    if (auto* response = std::get_if<raft::HeartbeatResponse>(&message.body))
      response->needs_snapshot = true;
  }
}

raft::InstallSnapshotResponse SnapshotTrial::Discard(raft::MemberId from,
                                                     const raft::InstallSnapshot& chunk) {
  const bool is_trial = from.value() == sender_;
  if (is_trial && chunk.done) passed_ = true;
  if (!is_trial || passed_ || !chunk.data) return {.transfer_id = chunk.transfer_id, .done = true};
  return {.transfer_id = chunk.transfer_id, .next_offset = chunk.offset + chunk.data->size()};
}

}  // namespace pintle::server::replica
