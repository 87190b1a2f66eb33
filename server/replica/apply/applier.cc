#include "server/replica/apply/applier.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/prefetch.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/record/record.h"
#include "raft/membership.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/errors.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

// A put, or a guarded one as Kubernetes sends it.
bool IsSingleKeyWrite(const kv::Command& command) {
  const auto* txn = std::get_if<kv::TxnRequest>(&command);
  if (txn == nullptr) return std::holds_alternative<kv::PutRequest>(command);
  if (txn->compares.size() != 1 || txn->success.size() != 1 || txn->failure.size() > 1)
    return false;
  if (!txn->compares.front().range.single() ||
      !std::holds_alternative<kv::PutRequest>(txn->success.front()))
    return false;
  if (txn->failure.empty()) return true;
  const auto* get = std::get_if<kv::RangeRequest>(&txn->failure.front());
  return get != nullptr && get->range.single();
}

}  // namespace

Applier::Applier(const Dependencies& dependencies, raft::Index last_index)
    : deps_(dependencies),
      tokens_after_(last_index),
      timer_(deps_.clock, deps_.counters, deps_.delays, deps_.host) {
  if (!deps_.store.compacted()) compacting_since_ = deps_.clock.Now();  // goes on
}

absl::StatusOr<size_t> Applier::Apply(std::span<const raft::Entry> entries, Pace pace) {
  kApplyThread.Check();
  events_.clear();
  events_.reserve(entries.size());
  event_bytes_ = 0;
  answers_.clear();
  checkpoints_.clear();
  compacted_.clear();
  no_op_term_ = raft::Term();
  raised_revision_ = false;
  size_t applied = 0;
  for (; applied < entries.size() && !batch_was_full() && ApplyOne(entries[applied], pace);
       ++applied) {
    constexpr size_t kAhead = 3;
    if (applied + kAhead < entries.size()) base::Prefetch(entries[applied + kAhead].bytes());
    EndEntry(entries[applied].id);
  }
  timer_.Flush();
  if (applied == 0) return 0;
  if (observer_) observer_(entries.first(applied));
  const raft::EntryId last_id = entries[applied - 1].id;
  const raft::Index last = last_id.index;
  deps_.journal.Flush();
  PINTLE_RETURN_IF_ERROR(deps_.store.Write(kv::Sequence(last.value()), last_id.term.value()));
  deps_.cluster.EndBatch();
  base::FaultPoint("apply.written");
  if (!events_.empty()) {
    deps_.counters.CountPuts(events_);
    const int64_t revision = events_.back().revision.main;
    deps_.hub.Publish(std::exchange(events_, {}), revision);
  }
  base::FaultPoint("apply.events_published");
  deps_.store.Publish();
  base::FaultPoint("apply.published");
  if (raised_revision_) deps_.hub.Reset(view()->revision());
  for (const Checkpoint& checkpoint : checkpoints_) deps_.integrity.Reached(checkpoint);
  for (const kv::KvHashSpan& span : compacted_) deps_.scanner.ScheduleCompactionHash(*view(), span);
  if (!compacted_.empty() || raised_revision_) deps_.freezer.BeforeCompaction();
  deps_.space_sharing.AfterBatch();
  AnswerAll(last);
  return applied;
}

void Applier::EndEntry(raft::EntryId id) {
  if (id.term.value() != deps_.store.term())
    deps_.hub.NoteTerm(id.term.value(), deps_.store.applied_revision());
  const uint64_t hash = deps_.store.EndEntry(kv::Sequence(id.index.value()), id.term.value());
  deps_.chain.Add(hash);
  if (hash == 0 || id.index.value() % kCheckpointEvery != 0) return;
  checkpoints_.push_back({Checkpoint::Kind::kChain, id.index, hash});
}

// False: it is not quick or must wait, and nothing has been done.
bool Applier::ApplyOne(const raft::Entry& entry, Pace pace) {
  if (entry.kind == raft::EntryKind::kNoOp) {
    ApplyNoOp(entry);
    return true;
  }
  if (entry.kind == raft::EntryKind::kNormal) {
    return ApplyProposal(entry.bytes(), /*joint=*/false, entry.id, pace);
  }
  if (pace == Pace::kQuick) return false;
  if (entry.kind != raft::EntryKind::kConfChange) {
    storage::Fatal(absl::StrFormat(
        "log entry %d has kind %d, which this version does not support: start a newer version",
        entry.id.index.value(), static_cast<int>(entry.kind)));
    return true;
  }
  base::FaultPoint("apply.conf_change");
  raft::ConfChange change;
  if (!raft::DecodeConfChange(entry.bytes(), change)) return true;  // the same on every member
  deps_.store.PutMeta(kConfStateMeta, raft::EncodeConfChange(change.conf_state, {}));
  if (change.context.empty() && !change.conf_state.joint()) FinishMemberChange(entry.id);
  return ApplyProposal(change.context, change.conf_state.joint(), entry.id, pace);
}

void Applier::ApplyNoOp(const raft::Entry& entry) {
  const raft::Term known = std::max(no_op_term_, deps_.apply_progress.no_op_term());
  if (entry.id.term > known) deps_.lessor.TermApplied(deps_.clock.Now());
  // A store that is rebuilt from the log goes back to earlier terms.
  if (entry.id.term != deps_.apply_progress.no_op_term() || no_op_term_ > raft::Term())
    no_op_term_ = entry.id.term;
  Stamp stamp;
  if (!DecodeStamp(entry.bytes(), stamp)) return;
  if (const uint64_t epoch = deps_.cluster.ApplyStamp(stamp, entry.id); epoch != 0) {
    deps_.journal.AddStamp({.revision = deps_.store.applied_revision(),
                            .time = stamp.time,
                            .epoch_number = epoch,
                            .elapsed = stamp.elapsed,
                            .error = stamp.error});
  }
}

// Of the entry under way. `revision`: the store's before it.
void Applier::JournalChanges(int64_t revision, raft::Index index) {
  // Members of etcd 3.4 have each hashed the passwords for themselves.
  if (deps_.cluster.taking_over()) return deps_.journal.AddLostChange(revision);
  for (const kv::BackendBatch::Op& op : deps_.store.entry_changes()) {
    if (std::string_view(op.key) >= kv::kFirstStateKey)
      deps_.journal.AddChange(revision, index.value(), op.key, *op.value);
  }
}

bool Applier::ApplyProposal(std::string_view payload, bool joint, raft::EntryId id, Pace pace) {
  DecodedProposal proposal;
  if (!DecodeProposal(payload, proposal)) return true;  // the same on every member
  const bool of_cluster = ScopeOf(proposal.kind) == RequestScope::kCluster;
  if (of_cluster && pace == Pace::kQuick) return false;
  if (ScopeOf(proposal.kind) == RequestScope::kUnknown) {
    storage::Fatal(
        absl::StrFormat("log entry %d contains a request of kind %d, which this version does not "
                        "support: start a newer version",
                        id.index.value(), static_cast<int>(proposal.kind)));
    return true;
  }
  if (!of_cluster) return ApplyCommand(proposal, id, pace);
  const ClusterRequest request{proposal.kind, std::string(proposal.body)};
  if ((request.kind == RequestKind::kMembershipChange ||
       request.kind == RequestKind::kMemberChange) &&
      !deps_.cluster.Change(proposal.request_id, request, joint)) {
    // Under way, not lost, whoever leads until it is finished.
    deps_.proposals.MarkSent(proposal.request_id, 0);
    return true;
  }
  timer_.Flush();
  ApplyToCluster(request, id);
  AddAnswer(proposal, id, kv::CommandResult());
  return true;
}

bool Applier::ApplyCommand(const DecodedProposal& proposal, raft::EntryId id, Pace pace) {
  absl::StatusOr<kv::Command> command = DecodeCommand(proposal.kind, proposal.body);
  if ((proposal.caller.unchecked & kv::auth::Caller::kPermissionRange) != 0 &&
      proposal.kind == RequestKind::kAuthRoleGrantPermission && command.ok())
    std::get<kv::auth::RoleGrantPermission>(std::get<kv::auth::Request>(*command))
        .accepts_any_range = true;
  if (pace == Pace::kQuick && command.ok() && !deps_.store.IsQuick(*command)) return false;
  timer_.Begin(proposal.kind, command.ok() && IsSingleKeyWrite(*command));
  if (!command.ok()) {
    timer_.Failed();
    AddAnswer(proposal, id, command.status());
    return true;
  }
  const size_t earlier_events = events_.size();
  kv::ReadPlanPtr unread;
  const bool responds = deps_.proposals.MayBeOwn(proposal.request_id);
  if (responds && proposal.kind != RequestKind::kLeaseRevoke) timer_.NoteClient();
  absl::StatusOr<kv::CommandResult> result =
      deps_.store.ApplyInBatch(proposal.caller, *command, events_, responds ? &unread : nullptr);
  if (result.ok()) {
    deps_.counters.Count(*command, *result, events_.size() - earlier_events, responds);
    if (responds && proposal.kind == RequestKind::kLeaseRevoke &&
        proposal.caller.origin == kv::auth::Caller::Origin::kCluster)
      deps_.counters.leases_expired.Add();
  } else if (kv::ApplyMustWait(result.status())) {
    // If the cause is wrong content, this reports it.
    if (pace == Pace::kAll) view()->CheckNeededValues(*command, UINT64_MAX).IgnoreError();
    return false;
  } else {
    timer_.Failed();
  }
  for (size_t i = earlier_events; i < events_.size(); ++i) event_bytes_ += MemoryOf(events_[i]);
  const bool has_written = events_.size() > earlier_events;
  if (has_written) deps_.journal.AddAuthor(events_.back().revision.main - 1, AuthorOf(proposal));
  if (proposal.kind == RequestKind::kLeaseGrant || proposal.kind == RequestKind::kLeaseRevoke ||
      std::holds_alternative<kv::auth::Request>(*command))
    JournalChanges(deps_.store.applied_revision() - (has_written ? 1 : 0), id.index);
  if (proposal.kind != RequestKind::kPut && proposal.kind != RequestKind::kTxn)
    Follow(proposal.kind, *command, result, id.index);
  if (responds) AddAnswer(proposal, id, std::move(result), std::move(unread));
  return true;
}

void Applier::AddAnswer(const DecodedProposal& proposal, raft::EntryId id,
                        absl::StatusOr<kv::CommandResult>&& result, kv::ReadPlanPtr&& unread) {
  if (!deps_.proposals.MayBeOwn(proposal.request_id)) return;
  if (!result.ok()) {
    answers_.emplace_back(proposal.request_id, result.status());
    return;
  }
  const bool later =
      proposal.kind == RequestKind::kCompaction && IsPhysicalCompaction(proposal.body);
  if (later) deps_.proposals.WaitOn(proposal.request_id);
  (later ? compactions_ : answers_)
      .emplace_back(
          proposal.request_id,
          Applied{.raft_term = id.term.value(),
                  .raft_index = id.index.value(),
                  .revision = std::visit([](const auto& each) { return each.revision; }, *result),
                  .result = *std::move(result),
                  .unread = std::move(unread)});
}

void Applier::FinishMemberChange(const raft::EntryId& id) {
  base::FaultPoint("apply.joint_left");
  if (const std::optional<uint64_t> request = deps_.cluster.FinishChange()) {
    answers_.emplace_back(*request,
                          Applied{.raft_term = id.term.value(), .raft_index = id.index.value()});
  }
}

void Applier::ApplyToCluster(const ClusterRequest& request, raft::EntryId id) {
  const auto& [kind, body] = request;
  if (kind == RequestKind::kMemberAttributes) return deps_.cluster.Publish(body, id.index);
  if (kind == RequestKind::kInitialMembers || kind == RequestKind::kFirstMembers)
    return deps_.cluster.Begin(request);
  if (kind == RequestKind::kFeatureLevelRise || kind == RequestKind::kFeatureLevel)
    return deps_.cluster.RaiseFeatureLevel(request);
  if (kind == RequestKind::kSpaceRecord) return deps_.space_record.Apply(body);
  if (kind == RequestKind::kDowngrade) return deps_.cluster.SetDowngrade(body);
  if (kind == RequestKind::kMigrationEnd || kind == RequestKind::kTakenOver)
    return deps_.cluster.FinishTakeOver(request);
  if (kind == RequestKind::kTimeline && deps_.cluster.BeginTimeline(body, id)) {
    raised_revision_ = true;
    compacting_since_ = deps_.clock.Now();
  }
}

// What the server keeps beside the store.
void Applier::Follow(RequestKind kind, const kv::Command& command,
                     const absl::StatusOr<kv::CommandResult>& result, raft::Index index) {
  if (!result.ok()) {
    if (const auto* revoke = std::get_if<kv::LeaseRevokeRequest>(&command)) {
      deps_.lessor.RevocationRefused(revoke->id);
    }
    return;
  }
  FollowLeases(kind, *result, command);
  if (const auto* compaction = std::get_if<kv::CompactResult>(&*result)) {
    // The archive freezes the store after this entry, for the records that it will remove.
    deps_.journal.DropThrough(compaction->compacted_before);
    compacted_.push_back(
        {.compact_revision = compaction->compacted_before, .revision = compaction->compacted});
    const absl::Duration took = timer_.Flush();
    deps_.counters.index_compactions_ms.Observe(absl::ToDoubleMilliseconds(took));
    compacting_since_ = deps_.clock.Now() - took;
  }
  const auto* alarm = std::get_if<kv::AlarmRequest>(&command);
  if (alarm != nullptr && alarm->action != kv::AlarmRequest::Action::kGet) {
    if (alarm->action == kv::AlarmRequest::Action::kActivate) deps_.integrity.Raised(alarm->alarm);
    deps_.host.AlarmChanged(*alarm);
  }
  if (const auto* auth = std::get_if<kv::auth::Request>(&command)) FollowAuth(*auth, index);
}

void Applier::FollowLeases(RequestKind kind, const kv::CommandResult& result,
                           const kv::Command& command) {
  if (kind == RequestKind::kLeaseGrant) {
    const auto& granted = std::get<kv::LeaseResult>(result);
    deps_.counters.leases_granted.Add();
    deps_.counters.lease_ttls.Observe(static_cast<double>(granted.ttl_seconds));
    deps_.lessor.Granted(granted.id, granted.ttl_seconds, deps_.clock.Now());
  } else if (kind == RequestKind::kLeaseRevoke) {
    deps_.counters.leases_revoked.Add();
    deps_.lessor.Revoked(std::get<kv::LeaseRevokeRequest>(command).id);
  } else if (kind == RequestKind::kLeaseCheckpoint) {
    for (const auto& item : std::get<kv::LeaseCheckpointRequest>(command).items) {
      deps_.lessor.Checkpointed(item, deps_.clock.Now());
    }
  }
}

void Applier::FollowAuth(const kv::auth::Request& request, raft::Index index) {
  if (const auto* user = std::get_if<kv::auth::Authenticate>(&request)) {
    // Neither at the start nor after a rebuilt store: a token must not begin a second life.
    if (user->token_prefix.empty() || index <= tokens_after_) return;
    tokens_after_ = index;
    deps_.tokens.Issue(absl::StrCat(user->token_prefix, ".", index.value()), user->name,
                       deps_.clock.Now());
  } else if (const auto* gone = std::get_if<kv::auth::UserDelete>(&request)) {
    deps_.tokens.DropUser(gone->name);
  } else if (const auto* changed = std::get_if<kv::auth::UserChangePassword>(&request)) {
    deps_.tokens.DropUser(changed->name);
  } else if (std::holds_alternative<kv::auth::Disable>(request)) {
    deps_.tokens.DropAll();
  }
}

void Applier::AnswerAll(raft::Index applied_index) {
  answer_ids_.clear();
  for (const Answer& answer : answers_) answer_ids_.push_back(answer.request_id);
  std::vector<std::optional<Proposals::Done>> waiters = deps_.proposals.TakeMany(answer_ids_);
  for (size_t i = 0; i < waiters.size(); ++i) {
    if (waiters[i]) (*waiters[i])(std::move(answers_[i].result));
  }
  if (no_op_term_ > raft::Term()) ProposeLostAgain(no_op_term_);
  std::vector<ReadGate::Done> readers = deps_.reads.Applied(applied_index);
  if (readers.empty()) return;
  const std::shared_ptr<const kv::ReadView> newest = view();
  for (ReadGate::Done& done : readers) done(newest);
}

void Applier::ProposeLostAgain(raft::Term no_op_term) {
  deps_.apply_progress.NoOpApplied(no_op_term);
  Proposals::Lost lost = deps_.proposals.TakeLostBefore(no_op_term.value());
  for (auto& proposal : lost.again) deps_.loop_mailbox.ProposeAgain(std::move(proposal));
  if (!lost.again.empty()) base::FaultPoint("apply.lost_proposed_again");
  for (auto& done : lost.answer) done(ErrTimeoutDueToLeaderFail());
}

absl::StatusOr<bool> Applier::CompactSlice() {
  const absl::Time start = compacting_since_ ? deps_.clock.Now() : absl::Time();
  const uint64_t before = deps_.store.compacted_records();
  PINTLE_ASSIGN_OR_RETURN(const bool more, deps_.store.CompactSlice());
  deps_.counters.compacted_records.Add(deps_.store.compacted_records() - before);
  if (compacting_since_) {
    const absl::Time now = deps_.clock.Now();
    MemberCounters& counters = deps_.counters;
    counters.compaction_slices_ms.Observe(absl::ToDoubleMilliseconds(now - start));
    if (!more) {
      counters.compactions_ms.Observe(absl::ToDoubleMilliseconds(now - *compacting_since_));
      counters.compaction_ended_ns = absl::ToUnixNanos(now);
      deps_.host.CompactionFinished(view()->compact_revision(), now - *compacting_since_);
      compacting_since_.reset();
    }
  }
  // Each when its own compaction is over: further ones may follow without a pause.
  const auto unfinished = std::ranges::find_if(compactions_, [&](const Answer& answer) {
    return more && std::get<kv::CompactResult>(answer.result->result).compacted >
                       deps_.store.finished_compaction();
  });
  for (auto answer = compactions_.begin(); answer != unfinished; ++answer) {
    std::optional<Proposals::Done> waiter = deps_.proposals.Take(answer->request_id);
    if (waiter) (*waiter)(std::move(answer->result));
  }
  compactions_.erase(compactions_.begin(), unfinished);
  return more;
}

}  // namespace pintle::server::replica
