// LoopMailbox: what other parts and threads hand to the main loop. The Driver handles the events in
// the order in which they were posted.
//
// Threads: any. Bound: that of the producers (batch_queue.h).
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "raft/message.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/replica.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

class LoopMailbox {
 public:
  using TransferDone = absl::AnyInvocable<void(raft::TransferOutcome)>;
  using Task = absl::AnyInvocable<void(Replica&)>;

  using Proposal = Proposals::Proposal;
  struct MemberChangeProposal {
    uint64_t request_id = 0;
    MemberChange change;
    std::string payload;
  };
  struct ProposalsWait {};
  struct ReadsWait {};
  struct LogPersisted {
    raft::ReadyNumber number;
  };
  struct EntriesApplied {
    raft::Index index;
  };
  struct PeerUnreachable {
    raft::MemberId peer;
  };
  struct PeerConnected {
    raft::MemberId peer;
  };
  struct PeerGone {
    raft::MemberId peer;
  };
  struct TransferRequest {
    raft::MemberId target;
    TransferDone done;
  };
  struct Activation {};
  struct StoreRestored {
    raft::SnapshotMeta meta;
    uint64_t epoch = 0;
  };
  struct StoreRewound {
    raft::Index applied;
    uint64_t epoch = 0;
  };
  using Event =
      std::variant<raft::Message, Proposal, MemberChangeProposal, ProposalsWait, ReadsWait,
                   LogPersisted, EntriesApplied, PeerUnreachable, PeerConnected, PeerGone,
                   TransferRequest, Activation, StoreRestored, StoreRewound, Task>;

  void WakeForProposals() { queue_.Push(ProposalsWait{}); }
  // One that a leader change has lost.
  void ProposeAgain(Proposal proposal) { queue_.Push(std::move(proposal)); }
  // The change is appended if MembershipDuties approves it, and otherwise the request fails. It
  // waits while another change is under way, or nothing of this term is committed yet. `payload`
  // has the request ID, and is applied like a proposal.
  void ProposeMemberChange(uint64_t request_id, MemberChange change, std::string payload) {
    queue_.Push(MemberChangeProposal{request_id, std::move(change), std::move(payload)});
  }
  void WakeForReads() { queue_.Push(ReadsWait{}); }

  void Receive(raft::Message message) { queue_.Push(std::move(message)); }
  void Unreachable(raft::MemberId peer) { queue_.Push(PeerUnreachable{peer}); }
  // Messages to the peer now arrive. If there is no leader and a quorum is connected, the member
  // campaigns after a random 0-50 ms, so that a starting cluster does not wait for an election
  // timeout. Pre-votes make that safe if the others have a leader.
  void Connected(raft::MemberId peer) { queue_.Push(PeerConnected{peer}); }
  // The peer's process has ended (RawNode::LeaderGone). If it was the leader, the member campaigns
  // after a random 0-50 ms and, while there is no leader, twice more at intervals of a third of an
  // election timeout.
  void LeaderGone(raft::MemberId peer) { queue_.Push(PeerGone{peer}); }

  // kNoMember: to the most suitable follower. `done` runs on the main loop.
  void TransferLeadership(raft::MemberId target, TransferDone done) {
    queue_.Push(TransferRequest{target, std::move(done)});
  }
  // Ends MemberOptions::standby.
  void Activate() { queue_.Push(Activation{}); }

  void Persisted(raft::ReadyNumber number) { queue_.Push(LogPersisted{number}); }
  void AppliedUpTo(raft::Index index) { queue_.Push(EntriesApplied{index}); }
  // The store's content was replaced, which began `epoch` (apply_job.h).
  void Restored(raft::SnapshotMeta meta, uint64_t epoch) {
    queue_.Push(StoreRestored{std::move(meta), epoch});
  }
  void Rewound(raft::Index applied, uint64_t epoch) { queue_.Push(StoreRewound{applied, epoch}); }
  void SnapshotFailed(raft::MemberId follower) {
    Post([follower](Replica& replica) { replica.node().SnapshotFailed(follower); });
  }

  // Runs before Raft's output is next dispatched.
  void Post(Task task) { queue_.Push(std::move(task)); }

  // For the consumer.
  BatchQueue<Event>& queue() { return queue_; }

 private:
  BatchQueue<Event> queue_;
};

}  // namespace pintle::server::replica
