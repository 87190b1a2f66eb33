// Driver: the replica thread's work, one turn at a time. It feeds raft with what has come in,
// hands out what follows, and keeps the tick and all deadlines. Steppable: no thread, no Asio, no
// clock of its own; the loop (replica_loop.h) and the simulator drive the very same object.
//
// It waits for neither disk nor apply, so that heartbeats keep their time. Threads: the first group
// of functions from any, the second from the replica thread. Owner: Member.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "raft/random.h"
#include "server/replica/clock.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/read_gate.h"
#include "server/replica/core/replica.h"
#include "server/replica/counters.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class ApplyWorker;
class Cluster;
class Housekeeping;
class Integrity;
class LeaseExpiry;
class Lessor;
class LogWriter;
class MembershipDuties;
class SnapshotWorker;
class SpaceControl;
class StoreFreezer;
class StoreRepair;

class Driver {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    raft::Random& random;
    PeerTransport& transport;
    MemberCounters& counters;
    const kv::Store& store;
    const Cluster& cluster;
    Proposals& proposals;
    ReadGate& reads;
    Lessor& lessor;
    Integrity& integrity;
    LogWriter& log_writer;
    ApplyWorker& apply_worker;
    StoreFreezer& freezer;
    StoreRepair& repair;
    SnapshotWorker& snapshot_worker;
    const MembershipDuties& membership;
    LeaseExpiry& lease_expiry;
    SpaceControl& space_control;
    Housekeeping& housekeeping;
  };
  Driver(const Dependencies& dependencies, std::unique_ptr<Replica> replica);

  // Any thread.
  void Propose(uint64_t request_id, raft::Payload payload);
  void WakeForReads() { events_.Push(ReadsWait{}); }
  void Receive(raft::Message message) { events_.Push(std::move(message)); }
  void Unreachable(raft::MemberId peer) { events_.Push(peer); }
  // What is sent to it arrives: if we lead, it hears so at once. Where nobody leads, and a quorum
  // can be asked, we campaign after random 0-50 ms: a cluster that starts does not wait for an
  // election timeout. Pre-votes make it safe where others have a leader.
  void Connected(raft::MemberId peer) { events_.Push(Link{peer}); }
  // The peer's process is gone: connection closed, a new one refused (RawNode::LeaderGone). After a
  // random 0-50 ms without a word from it, if it led us, we campaign; while there is no leader,
  // twice more, each time a third of an election timeout later.
  void LeaderGone(raft::MemberId peer) { events_.Push(Gone{peer}); }

  // Appends the change if MembershipDuties approves it, and otherwise fails the request. It waits
  // while another change is under way, or nothing of this term is committed yet. `payload` has the
  // request ID, and is applied like a proposal.
  void ProposeMemberChange(uint64_t request_id, MemberChange change, std::string payload);

  // kNoMember: to the best there is. `done` on the replica thread.
  using TransferDone = absl::AnyInvocable<void(raft::TransferOutcome)>;
  void TransferLeadership(raft::MemberId target, TransferDone done);

  // Ends MemberOptions::standby.
  void Activate();

  // Runs on the replica thread, before the next Dispatch.
  using Task = absl::AnyInvocable<void(Replica&)>;
  void Post(Task task) { events_.Push(std::move(task)); }

  // The store has got another content; `epoch` is that of the apply worker from now on.
  void Restored(raft::SnapshotMeta meta, uint64_t epoch);
  void Rewound(raft::Index applied, uint64_t epoch);

  void SnapshotFailed(raft::MemberId follower);
  void Persisted(raft::ReadyNumber number) { events_.Push(number); }
  void AppliedUpTo(raft::Index index) { events_.Push(index); }

  // What the driver last saw.
  struct Facts {
    raft::SoftState soft_state;
    raft::Term term;
    raft::Index commit_index;
    int64_t leader_changes = 0;
    int64_t proposals_failed = 0;
  };
  Facts facts() const;
  // facts().term, without a lock.
  uint64_t newest_term() const { return newest_term_.load(std::memory_order_relaxed); }

 private:
  struct Proposed {
    uint64_t request_id = 0;
    raft::Payload payload;
  };
  struct ChangeWanted {
    uint64_t request_id = 0;
    MemberChange change;
    std::string payload;
  };
  struct ReadsWait {};
  struct Gone {
    raft::MemberId peer;
  };
  struct Link {
    raft::MemberId peer;
  };
  using Event = std::variant<raft::Message, Proposed, ReadsWait, raft::ReadyNumber, raft::Index,
                             raft::MemberId, Gone, Link, Task>;

 public:
  // Replica thread.
  BatchQueue<Event>& events() { return events_; }
  // Takes everything that has come in, and does what is due.
  void TakeEvents();
  // When something is due that cannot wait for the next tick: TakeEvents does it then.
  std::optional<absl::Time> deadline() const { return campaign_at_; }
  // One heartbeat interval has passed.
  void Tick();
  // Hands out everything that follows from what was taken.
  void DispatchAll();

  // Messages to drop while this member cannot store more. To raft that is a lossy network.
  struct Throttle {
    bool entries = false;    // incoming, which would pile up in memory
    bool proposals = false;  // forwarded by followers, likewise
    // Incoming, all but a few per election timeout: each response makes the leader resend entries.
    bool heartbeats = false;
    bool campaigns = false;  // outgoing pre-votes
  };
  void SetThrottle(Throttle throttle) { throttle_ = throttle; }
  // False: no follower with disk space is in sync.
  bool TransferToMemberWithSpace();
  // Drops all entries that neither the store nor a reachable follower needs. False: there are none.
  bool TrimLog();

  const Replica& replica() const { return *replica_; }
  // Nothing is known against it: its link stands, or something has come since it was lost.
  bool reachable(raft::MemberId peer) const { return !unreachable_.contains(peer); }

 private:
  void Handle(Event& event);
  void Take(const raft::Message& message);
  bool Throttles(const raft::Message& message);
  raft::MemberId SuccessorWithSpace() const;
  raft::TransferOutcome Transfer(raft::MemberId target);
  void TakeUnreachable(raft::MemberId peer);
  void TakeGone(raft::MemberId peer);
  void TakeLink(raft::MemberId peer);
  void CampaignIn(absl::Duration time);
  void CampaignWhenDue();
  void TakeProposal(Proposed proposed);
  void RetryUnsent();
  bool TakeChange(ChangeWanted& wanted);
  void RetryChanges();
  void BeginReads();
  void AnswerExpired();
  absl::Status WhyExpired(absl::Time now) const;
  void LeaveIfStoreIsBehind();
  void DropOldEntries();
  void DropLogBefore(raft::Index first_kept);
  raft::Index DurableIndex() const;
  void OfferSnapshot(raft::MemberId follower);
  void TakeSnapshotMessage(raft::Message message);
  void Dispatch(Work work);
  void OnSoftState(const raft::SoftState& state);
  void UpdateFacts();
  void CountLateTick();
  void NoteHeartbeats(std::span<const raft::Message> sent);

  const Dependencies deps_;
  const std::unique_ptr<Replica> replica_;
  BatchQueue<Event> events_;
  std::vector<Event> taken_;  // within TakeEvents

  std::set<raft::MemberId> unreachable_;  // nothing has come from them since their link was lost
  std::set<raft::MemberId> linked_;       // Connected, and not lost since
  std::deque<Proposed> unsent_;  // raft would not take them yet (no leader, too much uncommitted)
  std::deque<ChangeWanted> waiting_changes_;  // bounded by Proposals, as unsent_ is
  bool standby_ = deps_.options.standby;
  bool reads_wait_ = false;
  uint64_t last_read_id_ = 0;
  std::optional<absl::Time> campaign_at_;  // our leader's process is gone
  int early_campaigns_left_ = 0;
  uint64_t apply_epoch_ = 0;
  absl::Time led_since_ = absl::InfinitePast();  // when we heard of the leader that there is
  raft::SoftState soft_state_;
  Facts working_facts_;
  Throttle throttle_;
  absl::Time next_heartbeat_ = absl::InfinitePast();  // to pass the throttle

  absl::Time last_tick_ = absl::InfiniteFuture();
  std::map<raft::MemberId, absl::Time> heartbeats_sent_;  // not answered yet, the first of them

  std::atomic<uint64_t> newest_term_{0};
  mutable base::Mutex facts_mutex_;
  Facts facts_ ABSL_GUARDED_BY(facts_mutex_);
};

}  // namespace pintle::server::replica
