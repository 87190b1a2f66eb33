// Driver: the replica thread's work, one turn at a time. It feeds raft with what has come in,
// hands out what follows, and keeps the tick and all deadlines. Steppable: no thread, no Asio, no
// clock of its own; the loop (replica_loop.h) and the simulator drive the very same object.
//
// It waits for neither disk nor apply, so that heartbeats keep their time. Thread: the main
// loop; other threads post to the LoopMailbox. Owner: Member.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "raft/random.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/log_mailbox.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/raft_control.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/core/read_gate.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/counters.h"
#include "server/replica/leases/lease_expiry.h"
#include "server/replica/leases/lessor.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/space/peer_space.h"
#include "server/replica/space/space_control.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/time/cluster_clock.h"
#include "server/replica/timelines/history_guard.h"
#include "server/replica/workers/apply_worker.h"
#include "server/replica/workers/housekeeping.h"
#include "server/replica/workers/membership_duties.h"
#include "server/replica/workers/recent_delay.h"
#include "server/replica/workers/succession.h"

namespace pintle::server::replica {

class Driver final : public RaftControl {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    raft::Random& random;
    PeerTransport& transport;
    MemberCounters& counters;
    const kv::Store& store;
    const Cluster& cluster;
    ClusterClock& cluster_clock;
    Proposals& proposals;
    ReadGate& reads;
    Lessor& lessor;
    const PeerSpace& peer_space;
    LoopMailbox& loop_mailbox;
    PublishedRaftStatus& raft_status;
    LogMailbox& log_mailbox;
    ApplyWorker& apply_worker;
    StoreFreezer& freezer;
    StoreRepair& repair;
    SnapshotMailbox& snapshot_mailbox;
    const MembershipDuties& membership;
    LeaseExpiry& lease_expiry;
    SpaceControl& space_control;
    HistoryGuard& history_guard;
    Housekeeping& housekeeping;
  };
  Driver(const Dependencies& dependencies, std::unique_ptr<Replica> replica);

  BatchQueue<LoopMailbox::Event>& events() { return deps_.loop_mailbox.queue(); }
  // Takes everything that has come in, and does what is due.
  void TakeEvents();
  // When something is due that cannot wait for the next tick: TakeEvents does it then.
  std::optional<absl::Time> deadline() const { return campaign_at_; }
  // One heartbeat interval has passed.
  void Tick();
  // One kBackgroundTick has passed.
  void TickBackground();
  // Hands out everything that follows from what was taken.
  void DispatchAll();

  const Replica& replica() const override { return *replica_; }
  bool reachable(raft::MemberId peer) const override { return !unreachable_.contains(peer); }
  void SetThrottle(Throttle throttle) override { throttle_ = throttle; }
  bool TransferToMemberWithSpace() override;
  bool TrimLog() override;

 private:
  using Event = LoopMailbox::Event;
  using Proposed = LoopMailbox::Proposal;
  using ChangeWanted = LoopMailbox::MemberChangeProposal;

  void Handle(Event& event);
  void Take(raft::Message& message);
  bool Throttles(const raft::Message& message);
  raft::TransferOutcome Transfer(raft::MemberId target);
  void TakeUnreachable(raft::MemberId peer);
  void TakeGone(raft::MemberId peer);
  void TakeLink(raft::MemberId peer);
  void Activate();
  void CampaignEarly();
  void CampaignIn(absl::Duration time);
  void CampaignWhenDue();
  absl::Time RequestDeadline() const;
  absl::Duration MaxHold() const;
  bool MayStartBatch();
  void StartBatch();
  void Propose(std::vector<Proposed>& proposals);
  void RetryUnsent();
  bool TakeChange(ChangeWanted& wanted);
  void RetryChanges();
  bool MayBeginRound() const;
  void BeginRound();
  void AnswerConfirmed(std::span<const raft::ReadState> confirmed);
  void AnswerExpired();
  absl::Status WhyExpired(absl::Time now) const;
  void LeaveIfStoreIsBehind();
  void LeaveIfAvoidingLeadership();
  void DropOldEntries();
  void DropLogBefore(raft::Index first_kept);
  raft::Index DurableIndex() const;
  void OfferSnapshot(raft::MemberId follower);
  void TakeSnapshotMessage(raft::Message message);
  void Dispatch(Work work);
  void OnSoftState(const raft::SoftState& state);
  void PublishStatus();
  void CountLateTick();
  void NoteHeartbeats(std::span<const raft::Message> sent);

  const Dependencies deps_;
  const std::unique_ptr<Replica> replica_;
  std::vector<Event> taken_;  // within TakeEvents

  std::set<raft::MemberId> unreachable_;  // nothing has come from them since their link was lost
  std::set<raft::MemberId> linked_;       // Connected, and not lost since
  // The next batch. Followers bound what they forward as Proposals does.
  std::vector<Proposed> batch_;
  std::vector<raft::Message> forwarded_;
  std::optional<raft::Index> batch_behind_;  // the last entry when it began to wait
  std::vector<Proposed> unsent_;  // raft would not take them yet (no leader, too much uncommitted)
  std::deque<ChangeWanted> waiting_changes_;  // bounded by Proposals, as unsent_ is
  bool standby_ = deps_.options.standby;
  Succession succession_{deps_.options, deps_.peer_space};
  RecentDelay syncs_{deps_.clock};
  RecentDelay read_rounds_{deps_.clock};
  bool reads_wait_ = false;
  uint64_t last_read_id_ = 0;
  std::optional<absl::Time> campaign_at_;  // our leader's process is gone
  int early_campaigns_left_ = 0;
  uint64_t apply_epoch_ = 0;
  absl::Time led_since_ = absl::InfinitePast();  // when we heard of the leader that there is
  raft::SoftState soft_state_;
  RaftStatus status_;
  Throttle throttle_;
  absl::Time next_heartbeat_ = absl::InfinitePast();  // to pass the throttle

  absl::Time last_tick_ = absl::InfiniteFuture();
  std::map<raft::MemberId, absl::Time> heartbeats_sent_;  // not answered yet, the first of them
};

}  // namespace pintle::server::replica
