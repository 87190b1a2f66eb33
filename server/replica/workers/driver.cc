#include "server/replica/workers/driver.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_format.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "raft/quorum.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kLongestGoneDelayMs = 50;
constexpr int kEarlyCampaigns = 3;

bool IsPreVote(const raft::Message& message) {
  const auto* request = std::get_if<raft::RequestVote>(&message.body);
  return request != nullptr && request->pre_vote;
}

absl::Status ErrOf(raft::ConfChangeOutcome outcome) {
  switch (outcome) {
    case raft::ConfChangeOutcome::kAppended:
      return absl::OkStatus();
    case raft::ConfChangeOutcome::kNotLeader:
      return ErrLeaderChanged();
    case raft::ConfChangeOutcome::kNotReady:
    case raft::ConfChangeOutcome::kPending:
      return ErrUnhealthy();
    case raft::ConfChangeOutcome::kInvalid:
      return ErrInvalidConfChange();
  }
  return ErrInvalidConfChange();
}

}  // namespace

Driver::Driver(const Dependencies& dependencies, std::unique_ptr<Replica> replica)
    : deps_(dependencies), replica_(std::move(replica)) {
  status_.term = replica_->node().term();
  status_.commit_index = replica_->node().commit_index();
  deps_.raft_status.Publish(status_);
  deps_.cluster_clock.SetNode(replica_->node());
}

void Driver::TakeEvents() {
  const ThreadRole::Scope role(kLoopThread);
  events().TakeAll(taken_);
  for (Event& event : taken_) Handle(event);
  taken_.clear();
  if (MayStartBatch()) StartBatch();
  CampaignWhenDue();
}

void Driver::DispatchAll() {
  const ThreadRole::Scope role(kLoopThread);
  do {  // work may make work: a new leader takes what has waited for one
    if (std::exchange(reads_wait_, false) && MayBeginRound()) BeginRound();
    Dispatch(replica_->TakeWork());
  } while (reads_wait_ || replica_->HasWork());
}

void Driver::Handle(Event& event) {
  struct Visitor {
    Driver& driver;
    void operator()(raft::Message& message) const { driver.Take(message); }
    void operator()(Proposed& proposed) const { driver.batch_.push_back(std::move(proposed)); }
    void operator()(LoopMailbox::ProposalsWait&) const {
      driver.deps_.proposals.Admit(driver.RequestDeadline(), driver.batch_);
    }
    void operator()(ChangeWanted& wanted) const {
      if (!driver.TakeChange(wanted)) driver.waiting_changes_.push_back(std::move(wanted));
    }
    void operator()(LoopMailbox::ReadsWait&) const {
      if (driver.deps_.reads.Admit(driver.RequestDeadline())) driver.reads_wait_ = true;
    }
    void operator()(LoopMailbox::LogPersisted& log) const {
      driver.syncs_.End(log.number.value());
      driver.replica_->Persisted(log.number);
    }
    void operator()(LoopMailbox::EntriesApplied& applied) const {
      driver.replica_->node().AppliedUpTo(applied.index);
      driver.deps_.housekeeping.EntriesApplied(*driver.replica_);
    }
    void operator()(LoopMailbox::PeerUnreachable& lost) const { driver.TakeUnreachable(lost.peer); }
    void operator()(LoopMailbox::PeerConnected& link) const { driver.TakeLink(link.peer); }
    void operator()(LoopMailbox::PeerGone& gone) const { driver.TakeGone(gone.peer); }
    void operator()(LoopMailbox::TransferRequest& request) const {
      base::FaultPoint("member.before_transfer");
      request.done(driver.Transfer(request.target));
    }
    void operator()(LoopMailbox::Activation&) const { driver.Activate(); }
    void operator()(LoopMailbox::StoreRestored& restored) const {
      driver.apply_epoch_ = restored.epoch;
      driver.replica_->node().Restore(restored.meta);
      driver.deps_.space_control.SnapshotInstalled();
    }
    void operator()(LoopMailbox::StoreRewound& rewound) const {
      driver.apply_epoch_ = rewound.epoch;
      driver.replica_->node().RewindApply(rewound.applied);
    }
    void operator()(LoopMailbox::Task& task) const { task(*driver.replica_); }
  };
  std::visit(Visitor{*this}, event);
}

void Driver::Take(raft::Message& message) {
  if (!unreachable_.empty() && unreachable_.erase(message.from) > 0) {
    deps_.counters.peers.Found(message.from.value());
  }
  if (std::holds_alternative<raft::HeartbeatResponse>(message.body)) {
    const auto sent = heartbeats_sent_.find(message.from);
    if (sent != heartbeats_sent_.end()) {
      deps_.counters.peers.RoundTrip(message.from.value(), deps_.clock.Now() - sent->second);
      heartbeats_sent_.erase(sent);
    }
  }
  if (Throttles(message) || !deps_.history_guard.Admits(message, replica_->node())) return;
  if (std::holds_alternative<raft::ForwardedProposal>(message.body))
    return forwarded_.push_back(std::move(message));
  replica_->node().Step(message);
}

bool Driver::Throttles(const raft::Message& message) {
  if (std::holds_alternative<raft::AppendEntries>(message.body)) return throttle_.entries;
  if (std::holds_alternative<raft::ForwardedProposal>(message.body)) return throttle_.proposals;
  if (!throttle_.heartbeats || !std::holds_alternative<raft::Heartbeat>(message.body)) return false;
  const absl::Time now = deps_.clock.Now();
  if (now < next_heartbeat_) return true;
  next_heartbeat_ = now + deps_.options.election_timeout() / 3;
  return false;
}

void Driver::TakeUnreachable(raft::MemberId peer) {
  unreachable_.insert(peer);
  linked_.erase(peer);
  deps_.counters.peers.Lost(peer.value());
  heartbeats_sent_.erase(peer);
  replica_->node().ReportUnreachable(peer);
}

void Driver::TakeGone(raft::MemberId peer) {
  replica_->node().LeaderGone(peer);
  if (!replica_->node().leader_gone() || campaign_at_) return;
  base::FaultPoint("member.leader_gone");
  CampaignEarly();
}

void Driver::TakeLink(raft::MemberId peer) {
  linked_.insert(peer);
  deps_.counters.peers.Found(peer.value());  // two followers exchange no Raft messages
  deps_.cluster_clock.Ask(peer.value());
  replica_->node().ReportReachable(peer);
  if (campaign_at_ || replica_->node().soft_state().leader != raft::kNoMember) return;
  const auto is_linked = [this](raft::MemberId voter) -> std::optional<bool> {
    return voter == deps_.options.self() || linked_.contains(voter);
  };
  const raft::Quorum quorum(replica_->node().conf_state());
  if (quorum.Votes(is_linked) != raft::VoteResult::kWon) return;
  base::FaultPoint("member.quorum_connected");
  CampaignEarly();
}

void Driver::CampaignEarly() {
  const MemberOptions& options = deps_.options;
  early_campaigns_left_ = kEarlyCampaigns;
  CampaignIn(options.avoid_leadership ? options.election_timeout() : absl::ZeroDuration());
}

void Driver::CampaignIn(absl::Duration time) {
  const auto spread = absl::Milliseconds(deps_.random.Next() % (kLongestGoneDelayMs + 1));
  campaign_at_ = deps_.clock.Now() + time + spread;
}

// Void when a leader was heard meanwhile. The other one may have refused because it had not missed
// the leader yet, or may have asked at the same moment: that is not worth an election timeout. A
// third of one is long enough for an election that is under way.
void Driver::CampaignWhenDue() {
  if (!campaign_at_ || deps_.clock.Now() < *campaign_at_) return;
  campaign_at_.reset();
  if (replica_->node().soft_state().leader != raft::kNoMember) return;
  replica_->node().Campaign();
  if (--early_campaigns_left_ > 0) CampaignIn(deps_.options.election_timeout() / 3);
}

// False: to be tried again.
bool Driver::TakeChange(ChangeWanted& wanted) {
  Replica& replica = *replica_;
  if (!deps_.proposals.MarkSent(wanted.request_id, replica.node().term().value())) return true;
  absl::Status refused;
  if (replica.node().soft_state().role != raft::Role::kLeader) {
    refused = ErrLeaderChanged();
  } else if (const auto target = deps_.membership.Review(wanted.change, *this); !target.ok()) {
    refused = target.status();
  } else {
    using raft::ConfChangeOutcome;
    const ConfChangeOutcome outcome =
        target->has_value() ? replica.node().ProposeConfChange(**target, wanted.payload).outcome
                            : ConfChangeOutcome::kPending;
    base::FaultPoint("member.conf_change_proposed");
    if (outcome == ConfChangeOutcome::kPending || outcome == ConfChangeOutcome::kNotReady) {
      deps_.proposals.MarkSent(wanted.request_id, 0);
      return false;
    }
    refused = ErrOf(outcome);
  }
  if (refused.ok()) return true;
  if (auto done = deps_.proposals.Take(wanted.request_id)) (*done)(refused);
  return true;
}

void Driver::RetryChanges() {
  std::erase_if(waiting_changes_, [this](ChangeWanted& wanted) { return TakeChange(wanted); });
}

raft::TransferOutcome Driver::Transfer(raft::MemberId target) {
  raft::RawNode& node = replica_->node();
  if (node.soft_state().role != raft::Role::kLeader) return raft::TransferOutcome::kNotLeader;
  if (deps_.peer_space.IsFull(target)) return raft::TransferOutcome::kNoTarget;
  if (target == raft::kNoMember && succession_.MustChoose(node.conf_state()))
    target = succession_.Successor(node.GetStatus());
  return node.TransferLeadership(target);
}

bool Driver::TransferToMemberWithSpace() {
  kLoopThread.Check();
  const raft::MemberId successor = succession_.Successor(replica_->node().GetStatus());
  return successor != raft::kNoMember && Transfer(successor) == raft::TransferOutcome::kStarted;
}

void Driver::Activate() {
  standby_ = false;
  raft::RawNode& node = replica_->node();
  if (raft::Quorum(node.conf_state()).IsOnly(deps_.options.self())) node.Campaign();
}

absl::Time Driver::RequestDeadline() const {
  return deps_.clock.Now() + deps_.options.request_timeout();
}

// Requests are held back to form a batch only behind what takes less than this.
absl::Duration Driver::MaxHold() const { return deps_.options.heartbeat_interval() / 10; }

// What arrives while the leader syncs its log waits, and goes to the followers as one message.
// Either that sync or a quorum ends the wait, so a slow link adds nothing to it.
bool Driver::MayStartBatch() {
  if (batch_.empty() && forwarded_.empty()) return false;
  const raft::RawNode& node = replica_->node();
  if (node.soft_state().role != raft::Role::kLeader) return true;
  const raft::Index last = node.last_entry().index;
  batch_behind_ = std::min(batch_behind_.value_or(last), last);
  return std::max(node.persisted_index(), node.commit_index()) >= *batch_behind_ ||
         !syncs_.IsBelow(MaxHold());
}

void Driver::StartBatch() {
  batch_behind_.reset();
  for (const raft::Message& message : forwarded_) replica_->node().Step(message);
  forwarded_.clear();
  Propose(batch_);
}

// Empties `proposals`.
void Driver::Propose(std::vector<Proposed>& proposals) {
  if (proposals.empty()) return;
  // Marked first: apply may be quicker than this thread.
  deps_.proposals.MarkSent(proposals, replica_->node().term().value());
  std::erase_if(proposals, [this](const Proposed& proposed) {
    const raft::ProposeOutcome outcome = replica_->node().Propose(proposed.payload).outcome;
    return outcome == raft::ProposeOutcome::kAppended ||
           outcome == raft::ProposeOutcome::kForwarded;
  });
  if (proposals.empty()) return;
  deps_.proposals.MarkSent(proposals, 0);
  std::ranges::move(proposals, std::back_inserter(unsent_));
  proposals.clear();
}

void Driver::RetryUnsent() {
  std::vector<Proposed> again = std::exchange(unsent_, {});
  Propose(again);
}

// Reads that arrive during a round share the next. Over slow links, rounds overlap instead.
bool Driver::MayBeginRound() const {
  return !deps_.reads.round_in_flight() || !read_rounds_.IsBelow(MaxHold());
}

void Driver::BeginRound() {
  const raft::ReadId id(++last_read_id_);
  if (!deps_.reads.Begin(id)) return;
  read_rounds_.Begin(id.value());
  replica_->node().ReadIndex(id);
}

void Driver::AnswerConfirmed(std::span<const raft::ReadState> confirmed) {
  for (const raft::ReadState& state : confirmed) {
    read_rounds_.End(state.id.value());
    std::vector<ReadGate::Done> readers = deps_.reads.Confirmed(state.id, state.read_index);
    // Taken afterwards: apply's view is at least as new as what it has announced.
    const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
    for (ReadGate::Done& done : readers) done(view);
    reads_wait_ = true;
  }
}

void Driver::CountLateTick() {
  const absl::Time now = deps_.clock.Now();
  if (replica_->node().soft_state().role != raft::Role::kLeader) {
    heartbeats_sent_.clear();
  } else if (now - last_tick_ > 2 * deps_.options.heartbeat_interval()) {
    deps_.counters.late_heartbeats.Add();
  }
  last_tick_ = now;
}

void Driver::NoteHeartbeats(std::span<const raft::Message> sent) {
  for (const raft::Message& message : sent) {
    if (!std::holds_alternative<raft::Heartbeat>(message.body)) continue;
    heartbeats_sent_.try_emplace(message.to, deps_.clock.Now());
  }
}

void Driver::Tick() {
  const ThreadRole::Scope role(kLoopThread);
  CountLateTick();
  if (!standby_) {
    replica_->node().Tick();
    deps_.cluster_clock.Tick();
  }
  AnswerExpired();
  RetryUnsent();
  StartBatch();
  RetryChanges();
  BeginRound();  // for those whose round was dropped, or who wait behind one that was lost
  LeaveIfStoreIsBehind();
  LeaveIfAvoidingLeadership();
  if (!standby_) deps_.history_guard.Tick(replica_->node());
  DropOldEntries();
  deps_.housekeeping.Tick(*replica_, *this);
}

void Driver::TickBackground() {
  const ThreadRole::Scope role(kLoopThread);
  deps_.housekeeping.TickBackground(*replica_, *this);
  deps_.freezer.archive_spool().Tick();
}

// Without its store a leader answers nobody.
void Driver::LeaveIfStoreIsBehind() {
  const raft::SoftState state = replica_->node().soft_state();
  if (state.role != raft::Role::kLeader || state.handing_over) return;
  if (!replica_->node().store_behind_log()) return;
  [[maybe_unused]] const raft::TransferOutcome outcome = Transfer(raft::kNoMember);
}

void Driver::LeaveIfAvoidingLeadership() {
  const raft::MemberId successor = succession_.Tick(deps_.clock.Now(), replica_->node());
  if (successor == raft::kNoMember || Transfer(successor) != raft::TransferOutcome::kStarted)
    return;
  base::LogInfo("transferring leadership to {:x}, because of --avoid-leadership",
                successor.value());
}

void Driver::DropOldEntries() {
  const raft::Index before = replica_->log().FirstIndex();
  replica_->DropOldEntries(DurableIndex(),
                           ForStoreOf(deps_.store.size_bytes(), deps_.options.retention));
  const raft::Index first = replica_->log().FirstIndex();
  if (first == before) return;
  base::FaultPoint("member.log_dropped");
  DropLogBefore(first);
}

// Without a record of the members there is no snapshot, so the whole log must stay. So it must
// during a repair: a restart discards the new store, and needs the log to build another.
raft::Index Driver::DurableIndex() const {
  if (!deps_.cluster.recorded() || deps_.repair.unfinished()) return {};
  return raft::Index(deps_.store.durable_sequence().value());
}

void Driver::DropLogBefore(raft::Index first_kept) {
  deps_.repair.LogTruncated();
  deps_.log_mailbox.DropBefore(first_kept);
}

bool Driver::TrimLog() {
  kLoopThread.Check();
  const raft::Status status = replica_->node().GetStatus();
  // The newest persisted entry stays: the WAL is only truncated before an entry that it holds.
  if (status.persisted_index < replica_->log().FirstIndex()) return false;
  raft::Index last = std::min(DurableIndex(), status.persisted_index - 1);
  for (const raft::PeerStatus& peer : status.peers) {
    if (reachable(peer.id) && !peer.behind_log) last = std::min(last, peer.match_index);
  }
  replica_->DropOldEntries(last, {.entries = 0, .bytes = 0});
  const raft::Index first = replica_->log().FirstIndex();
  if (first == raft::Index{1}) return false;
  DropLogBefore(first);
  return true;
}

// As etcd words it, of a request whose time is up now. No leader is a plain timeout.
absl::Status Driver::WhyExpired(absl::Time now) const {
  const absl::Time asked = now - deps_.options.request_timeout();
  const absl::Time earlier_leader_lost = led_since_ - 2 * deps_.options.election_timeout();
  if (asked > earlier_leader_lost && asked < led_since_) return ErrTimeoutDueToLeaderFail();
  return unreachable_.contains(soft_state_.leader) ? ErrTimeoutDueToConnectionLost() : ErrTimeout();
}

void Driver::AnswerExpired() {
  const absl::Time now = deps_.clock.Now();
  for (auto& done : deps_.proposals.TakeExpired(now)) {
    ++status_.proposals_failed;
    done(WhyExpired(now));
  }
  for (auto& done : deps_.reads.TakeExpired(now)) {
    deps_.counters.reads_failed.Add();
    done(ErrTimeout());
  }
}

void Driver::Dispatch(Work work) {
  if (work.soft_state) OnSoftState(*work.soft_state);
  PublishStatus();  // first: nobody may hear of a commit that our own status does not show
  NoteHeartbeats(work.send);
  if (throttle_.campaigns) std::erase_if(work.send, IsPreVote);
  if (!work.send.empty()) deps_.transport.Send(std::move(work.send));
  for (PersistJob& job : work.persist) {
    if (soft_state_.role == raft::Role::kLeader) deps_.lease_expiry.Appended(job.entries);
    if (!job.entries.empty()) syncs_.Begin(job.number.value());
    deps_.log_mailbox.Persist(std::move(job));
  }
  if (!work.apply.empty()) deps_.apply_worker.Take({apply_epoch_, std::move(work.apply)});
  for (raft::Message& message : work.snapshot_messages) TakeSnapshotMessage(std::move(message));
  for (const raft::MemberId peer : work.peers_need_snapshot) OfferSnapshot(peer);
  AnswerConfirmed(work.read_states);
  for (const raft::ReadId id : work.dropped_reads) deps_.reads.Dropped(id);
}

void Driver::OfferSnapshot(raft::MemberId follower) {
  if (!deps_.space_control.MaySendSnapshot(follower))
    return deps_.loop_mailbox.SnapshotFailed(follower);
  deps_.freezer.ScheduleSnapshot(follower);
}

void Driver::TakeSnapshotMessage(raft::Message message) {
  const auto* piece = std::get_if<raft::InstallSnapshot>(&message.body);
  if (piece != nullptr && !replica_->node().WantsSnapshot(piece->meta)) {
    return replica_->node().SendSnapshotMessage(
        message.from,
        raft::InstallSnapshotResponse{.transfer_id = piece->transfer_id, .done = true});
  }
  if (piece != nullptr) deps_.space_control.SnapshotOffered(replica_->node().commit_index());
  deps_.snapshot_mailbox.Push(std::move(message));
}

void Driver::OnSoftState(const raft::SoftState& state) {
  const bool was_leader = soft_state_.role == raft::Role::kLeader;
  const bool is_leader = state.role == raft::Role::kLeader;
  if (state.leader != soft_state_.leader) {
    if (state.leader != raft::kNoMember) {
      ++status_.leader_changes;
      if (deps_.reads.size() > 0) deps_.counters.reads_repeated.Add();
      led_since_ = deps_.clock.Now();
    }
    const std::string change = state.leader == raft::kNoMember
                                   ? "lost the leader"
                                   : absl::StrFormat("leader is %x", state.leader.value());
    base::LogInfo("{}",
                  absl::StrFormat("raft: member %x at term %d: %s", deps_.options.self().value(),
                                  replica_->node().term().value(), change));
  }
  soft_state_ = state;
  if (!is_leader) deps_.snapshot_mailbox.Push(SnapshotMailbox::LostLeadership{});
  if (is_leader && !was_leader) deps_.lessor.BecameLeader(deps_.clock.Now());
  if (!is_leader && was_leader) deps_.lessor.LostLeadership();
  if (state.leader != raft::kNoMember) {
    RetryUnsent();
    deps_.housekeeping.CatchUp();
    reads_wait_ = true;
  }
}

void Driver::PublishStatus() {
  status_.soft_state = soft_state_;
  status_.term = replica_->node().term();
  status_.commit_index = replica_->node().commit_index();
  deps_.raft_status.Publish(status_);
}

}  // namespace pintle::server::replica
