#include "server/replica/workers/housekeeping.h"

#include <optional>

namespace pintle::server::replica {
namespace {

constexpr uint64_t kMembershipTicks = 2;
constexpr uint64_t kRetryTicks = 5;
// Another leader may be able to expire leases, but all may have unknown keys.
constexpr uint64_t kHandOverTicks = 300;
// A follower's campaign may fail and cost an election timeout, so it gives the leader this long.
constexpr uint64_t kLeaderFirstTicks = 20;

}  // namespace

void Housekeeping::Tick(Replica& replica, RaftControl& control) {
  kLoopThread.Check();
  ++ticks_;
  const raft::SoftState state = deps_.raft_status.Get().soft_state;
  const bool has_leader = state.leader != raft::kNoMember && !deps_.space_control.left_behind();
  deps_.lifecycle.Tick(has_leader);
  if (has_leader) CatchUp();
  deps_.timelines.Tick();
  KeepTermAhead(replica.node());
  if (ticks_ % kMembershipTicks == 0) deps_.membership.Run(replica, control);
  deps_.lease_asker.Retry();
  deps_.store_mailbox.WakeIfDirty();
  SampleProgress(replica);
}

// Clients must not take this cluster for a stale member of another timeline: of the one that it was
// restored from, or of one that has served at a member's address and then yielded.
void Housekeeping::KeepTermAhead(raft::RawNode& node) {
  kLoopThread.Check();
  const bool leads = node.soft_state().role == raft::Role::kLeader;
  if (deps_.cluster.timeline()->is_pending()) {
    if (leads) node.CampaignAfter(TermOfRestore());
    return;
  }
  const raft::Term term = deps_.timelines.TermAboveRival(node.term());
  if (term == raft::Term{} || !deps_.lifecycle.InStep()) {
    ticks_behind_rival_ = 0;
  } else if (leads || ++ticks_behind_rival_ > kLeaderFirstTicks) {
    node.CampaignAfter(term);
  }
}

// Members restore separately and must have identical stores, so only a leader can draw it.
raft::Term Housekeeping::TermOfRestore() {
  kLoopThread.Check();
  if (term_of_restore_ == raft::Term{}) {
    const EpochChain chain = deps_.cluster.epochs();
    term_of_restore_ = RaisedTerm(raft::Term(chain.empty() ? 0 : chain.epochs.back().term),
                                  deps_.clock.WallTime());
  }
  return term_of_restore_;
}

void Housekeeping::SampleProgress(const Replica& replica) {
  const raft::RawNode& node = replica.node();
  const raft::EntryId last = node.last_entry();
  const raft::Index committed = node.commit_index();
  const raft::Term committed_term = node.TermAt(committed).value_or(raft::Term{});
  stalls_.Observe({.last = {last.term.value(), last.index.value()},
                   .committed = {committed_term.value(), committed.value()},
                   .synced_index = node.persisted_index().value(),
                   .has_leader = node.soft_state().leader != raft::kNoMember,
                   .log_sync = replica.oldest_pending_sync(),
                   .store_write = deps_.store_mailbox.pending_write()},
                  deps_.clock.Now());
}

void Housekeeping::TickBackground(Replica& replica, RaftControl& control) {
  kLoopThread.Check();
  const bool leads = deps_.raft_status.Get().soft_state.role == raft::Role::kLeader;
  // A revocation needs all keys of its lease, so apply would wait at it.
  if (!deps_.store.has_unknown_keys()) deps_.lease_expiry.Tick(replica);
  TickStorage(leads, control);
  if (++background_ticks_ % kRetryTicks != 0) return;
  if (deps_.repair.unfinished()) ContinueRepair(leads);
  if (leads && deps_.store.has_unknown_keys() && background_ticks_ % kHandOverTicks == 0)
    deps_.loop_mailbox.TransferLeadership(raft::kNoMember, [](raft::TransferOutcome) {});
  deps_.peers.ScheduleSave();
}

void Housekeeping::EntriesApplied(Replica& replica) {
  kLoopThread.Check();
  deps_.membership.HurryListing(replica);
  // Clients wait for the rise during a migration from etcd, so the next tick would be too late.
  if (waits_for_rise_) CatchUp();
}

void Housekeeping::CatchUp() {
  kLoopThread.Check();
  // The rise also comes before a restored timeline, which then begins with an epoch of its own.
  waits_for_rise_ = deps_.cluster.AwaitsRise();
  if (waits_for_rise_) return;
  if (deps_.cluster.timeline()->is_pending()) {
    const RaftStatus status = deps_.raft_status.Get();
    if (status.soft_state.role == raft::Role::kLeader && status.term >= TermOfRestore())
      deps_.timelines.ProposeStart();
    return;
  }
  const std::optional<Lifecycle::Round> round = deps_.lifecycle.BeginRound();
  if (!round) return;
  deps_.intake.Read(/*wait_for_apply=*/true, [this, round = *round](const auto& view) {
    // An old member list may have been only in the log when the round began.
    deps_.lifecycle.EndRound(round, view.ok() && !deps_.cluster.AwaitsRise());
  });
}

void Housekeeping::TickStorage(bool leads, RaftControl& control) {
  const absl::Time now = deps_.clock.Now();
  deps_.snapshot_mailbox.TickIfBusy();
  deps_.scanner.ScheduleTick();
  deps_.scrubber.Tick();
  deps_.record_repair.Tick();
  deps_.value_check.Tick();
  deps_.space_control.Tick(leads, control);
  deps_.defragment.Tick();
  if (deps_.index_keeper.Due(now)) deps_.freezer.ScheduleIndexStep();
  deps_.quota.Look(now);
  deps_.auto_compactor.Tick(now, leads, deps_.store.view()->revision());
  deps_.early_compactor.Tick(now, leads);
  deps_.space_sharing.Tick(now);
  deps_.integrity.Tick(now, leads);
}

void Housekeeping::ContinueRepair(bool leads) {
  deps_.repair.ScheduleStep();
  // Without its store, a leader can neither renew leases nor send snapshots.
  if (leads && deps_.lifecycle.repairing())
    deps_.loop_mailbox.TransferLeadership(raft::kNoMember, [](raft::TransferOutcome) {});
}

}  // namespace pintle::server::replica
