#include "kv/mvcc/store_impl.h"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "kv/auth/authorize.h"
#include "kv/errors.h"
#include "kv/hash/hash_chain.h"
#include "kv/kept_revisions.h"
#include "kv/mvcc/txn.h"
#include "kv/mvcc/write_responses.h"
#include "kv/record/record.h"
#include "kv/record/spliced_reader.h"

namespace pintle::kv {
namespace {

constexpr int64_t kMaxLeaseTtlSeconds = 9'000'000'000;
constexpr size_t kMostOpsExpected = 1000;  // of the next batch

[[gnu::cold, gnu::noinline]] absl::Status WaitForUnknownKeys(const WorkingState& state,
                                                             const Command& command) {
  const UnknownKeys unknown{state.keys.root(), state.unknown_through, state.auth.now().enabled()};
  const absl::Status known = unknown.Check(command);
  return known.ok() ? known : ErrApplyMustWait(known);
}

}  // namespace

StoreImpl::StoreImpl(std::shared_ptr<SharedState> shared, const StoreOptions& options)
    : backend_(shared->backend),
      shared_(std::move(shared)),
      opens_with_gaps_(options.opens_with_gaps),
      memory_limit_bytes_(options.memory_limit_bytes),
      state_(shared_->records, shared_->cache),
      compaction_(*backend_, shared_->cache, options.compaction_slice) {}

StoreImpl::~StoreImpl() {
  // Views that readers hold keep the shared state alive, which must not keep views alive. Dropped
  // outside the lock.
  SharedState::Views views;
  shared_->views.With([&](SharedState::Views& shared) { std::swap(views, shared); });
}

absl::Status StoreImpl::Check(const auth::Caller& caller, const Command& command) const {
  PINTLE_RETURN_IF_ERROR(state_.alarms.Check(command));
  if (state_.unknown_through > 0) PINTLE_RETURN_IF_ERROR(WaitForUnknownKeys(state_, command));
  return Authorize(state_.auth.now(), caller, command,
                   [this](LeaseId id) { return KeysOf(state_.leases.roots(), id); });
}

absl::StatusOr<CommandResult> StoreImpl::Apply(const auth::Caller& caller, const Command& command,
                                               std::vector<Event>& events, ReadPlanPtr* unread) {
  PINTLE_RETURN_IF_ERROR(Check(caller, command));
  WriteTxn txn(state_, events, unread == nullptr ? nullptr : &shared_->past_counts);
  const absl::Cleanup finish = [&] {
    txn.Finish();
    if (ReadPlanner* const planner = txn.incomplete_response())
      *unread = PlanWriteResponse(*planner, state_.records, shared_, state_.revision);
  };
  return std::visit([&](const auto& request) { return Execute(request, txn); }, command);
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const PutRequest& request, WriteTxn& txn) {
  PINTLE_RETURN_IF_ERROR(txn.CheckLease(request));
  PINTLE_RETURN_IF_ERROR(txn.CheckPrevious(request));
  if (request.ignore_value) PINTLE_RETURN_IF_ERROR(txn.HoldValue(request));
  return txn.Put(request);
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const DeleteRangeRequest& request, WriteTxn& txn) {
  if (!request.range.single()) txn.ExpectDeletions(CountLive(state_.keys.root(), request.range));
  return txn.DeleteRange(request);
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const TxnRequest& request, WriteTxn& txn) {
  absl::StatusOr<CommandResult> result(absl::in_place, std::in_place_type<TxnResult>);
  absl::Status status = ApplyTxn(state_, txn, request, std::get<TxnResult>(*result));
  if (!status.ok()) result = std::move(status);
  return result;
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const CompactRequest& request, WriteTxn&) {
  if (request.revision <= state_.compact_revision) return ErrCompacted();
  if (request.revision > state_.revision) return ErrFutureRevision();
  const int64_t before = std::exchange(state_.compact_revision, request.revision);
  state_.batch.Put(ScheduledCompactionKey(), EncodeNumber(request.revision));
  return CompactResult{
      .revision = state_.revision, .compacted = request.revision, .compacted_before = before};
}

void StoreImpl::RaiseRevision(int64_t revision) {
  PINTLE_CHECK(revision > state_.revision, "a revision is never used twice");
  state_.revision = state_.compact_revision = revision;
  state_.batch.Put(ScheduledCompactionKey(), EncodeNumber(revision));
}

void StoreImpl::PutLease(const StoredLease& lease) {
  if (const auto before = state_.leases.Find(lease.id)) state_.size_bytes -= LeaseBytes(*before);
  state_.size_bytes += LeaseBytes(lease);
  state_.leases.Put(lease);
  state_.batch.Put(LeaseKey(lease.id), EncodeLease(lease));
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const LeaseGrantRequest& request, WriteTxn&) {
  if (!request.id) return ErrLeaseNotFound();
  if (request.ttl_seconds > kMaxLeaseTtlSeconds) return ErrLeaseTtlTooLarge();
  if (state_.leases.Find(request.id).has_value()) return ErrLeaseExists();
  PutLease({.id = request.id, .ttl_seconds = request.ttl_seconds});
  return LeaseResult{
      .revision = state_.revision, .id = request.id, .ttl_seconds = request.ttl_seconds};
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const LeaseRevokeRequest& request, WriteTxn& txn) {
  const auto lease = state_.leases.Find(request.id);
  if (!lease.has_value()) return ErrLeaseNotFound();
  txn.DeleteKeysOf(request.id);
  state_.size_bytes -= LeaseBytes(*lease);
  state_.leases.Remove(request.id);
  state_.batch.Delete(LeaseKey(request.id));
  return LeaseResult{
      .revision = txn.revision(), .id = request.id, .ttl_seconds = lease->ttl_seconds};
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const LeaseCheckpointRequest& request, WriteTxn&) {
  for (const auto& item : request.items) {
    auto lease = state_.leases.Find(item.id);
    if (!lease.has_value()) continue;  // revoked meanwhile
    lease->remaining_ttl_seconds = item.remaining_ttl_seconds;
    if (item.ttl_seconds > 0) lease->ttl_seconds = item.ttl_seconds;
    PutLease(*lease);
  }
  return LeaseResult{.revision = state_.revision};
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const AlarmRequest& request, WriteTxn&) {
  AlarmResult result{.revision = state_.revision};
  PINTLE_ASSIGN_OR_RETURN(result.alarms, state_.alarms.Execute(request));
  if (request.action != AlarmRequest::Action::kGet && !result.alarms.empty()) {
    PutMeta(kAlarmsMetaName, state_.alarms.Encode());
  }
  return result;
}

absl::StatusOr<CommandResult> StoreImpl::Execute(const auth::Request& request, WriteTxn&) {
  bool switch_changed = false;
  PINTLE_RETURN_IF_ERROR(state_.auth.Execute(request, state_.batch, switch_changed));
  if (switch_changed) PutMeta(auth::kAuthMetaName, EncodeSwitch(state_.auth.own_switch()));
  return AuthResult{.revision = state_.revision, .auth_revision = state_.auth.now().revision()};
}

void StoreImpl::PutMetaInto(BackendBatch& batch, std::string_view name, std::string bytes) {
  PINTLE_CHECK(name.size() <= Store::kMaxMetaNameBytes && bytes.size() <= Store::kMaxMetaBytes,
               "the server's state is small");
  if (bytes.empty()) {
    batch.Delete(ServerKey(name));
    state_.server.erase(std::string(name));
    return;
  }
  batch.Put(ServerKey(name), bytes);
  state_.server.insert_or_assign(std::string(name), std::move(bytes));
}

std::optional<std::string> StoreImpl::GetMeta(std::string_view name) const {
  const auto it = state_.server.find(name);
  if (it == state_.server.end()) return std::nullopt;
  return it->second;
}

uint64_t StoreImpl::EndEntry(Sequence sequence, uint64_t term) {
  PINTLE_CHECK(sequence > ended_.sequence, "entries are applied once and in order");
  const bool chain_known = ended_.hash != 0 || !ended_.sequence;
  if (chain_known) ended_.hash = NextHash(ended_.hash, entry_changes(), sequence, term);
  hashed_ops_ = state_.batch.ops.size();
  ended_.sequence = sequence;
  ended_.term = term;
  return ended_.hash;
}

absl::Status StoreImpl::Write(Sequence sequence, uint64_t term) {
  PINTLE_RETURN_IF_ERROR(state_.failure);
  if (ended_.sequence != sequence) EndEntry(sequence, term);
  PINTLE_CHECK(hashed_ops_ == state_.batch.ops.size(), "changes belong to an entry");
  for (BackendBatch::Op& op : unhashed_.ops) state_.batch.ops.push_back(std::move(op));
  unhashed_.ops.clear();
  ended_.revision = state_.revision;
  state_.batch.Put(StateKey(), EncodeState(ended_));
  state_.batch.sequence = sequence;
  base::FaultPoint("kv.before_write");
  const size_t ops = state_.batch.ops.size();
  absl::Status status = backend_->TakeBatch(std::exchange(state_.batch, {}));
  if (!status.ok()) {
    state_.Fail(status);
    return status;
  }
  base::FaultPoint("kv.after_write");
  state_.batch.ops.reserve(std::min(ops + ops / 4, kMostOpsExpected));
  hashed_ops_ = 0;
  if (!compacted()) compaction_.AddDebt(state_.records.size());
  state_.records.Written();
  written_ = ended_;
  return absl::OkStatus();
}

void StoreImpl::Publish(Show show) {
  PINTLE_CHECK(state_.batch.ops.empty(), "what is published must have been written");
  StoreView::Content content{.keys = state_.keys.root(state_.revision),
                             .leases = state_.leases.roots(),
                             .revision = state_.revision,
                             .compact_revision = state_.compact_revision,
                             .sequence = written_.sequence,
                             .term = written_.term,
                             .alarms = state_.alarms.list(),
                             .auth = state_.auth.state(),
                             .unknown_through = state_.unknown_through,
                             .size = {.record_bytes = state_.size_bytes,
                                      .index_bytes = state_.keys.bytes() + state_.leases.bytes(),
                                      .memory_limit_bytes = memory_limit_bytes_}};
  std::shared_ptr<const StoreView> view =
      std::make_shared<const StoreView>(shared_, std::move(content), state_.reclaimer.Seal());
  std::shared_ptr<const ReadView> shown = view;
  // One step, or a read that a compaction has overtaken could be ahead of the next read. The old
  // view is freed outside the locks.
  shared_->views.With([&](SharedState::Views& views) {
    std::swap(views.newest, view);
    show(shown);
  });
  shared_->compact_revision = state_.compact_revision;
}

absl::StatusOr<bool> StoreImpl::CompactSlice(Show show) {
  PINTLE_RETURN_IF_ERROR(state_.failure);
  PINTLE_CHECK(state_.batch.ops.empty(), "a compaction runs between batches");
  // A tombstone must not go before its key's older versions, which the index may lack.
  if (compacted() || state_.unknown_through > 0) return false;
  // A waiting snapshot needs what its own compaction leaves, so no walk may pass that one.
  const int64_t target = waiting_snapshots_.empty() ? shared_->compact_revision.load()
                                                    : waiting_snapshots_.front().compact_revision;
  FreezeForWriteResponses(*shared_);
  KeptRevisions::Freeze(*shared_, target);
  if (absl::Status status = compaction_.Run(state_, target); !status.ok()) {
    state_.Fail(status);
    return status;
  }
  Publish(show);  // readers let go of what the index has forgotten
  FinishWaitingSnapshots();
  return !compacted();
}

void StoreImpl::NewCompactedSnapshot(Store::SnapshotDone done) {
  if (compacted()) return done(NewSnapshot());
  if (waiting_snapshots_.size() == Store::kMaxWaitingSnapshots) return;
  waiting_snapshots_.push_back(
      {NewSnapshot(), state_.revision, state_.compact_revision, std::move(done)});
}

void StoreImpl::FinishWaitingSnapshots() {
  while (!waiting_snapshots_.empty() &&
         compaction_.FinishedUpTo(waiting_snapshots_.front().compact_revision)) {
    WaitingSnapshot waiting = std::move(waiting_snapshots_.front());
    waiting_snapshots_.pop_front();
    waiting.done(std::make_shared<SplicedReader>(NewSnapshot(), waiting.revision,
                                                 std::move(waiting.content)));
  }
}

IndexSource StoreImpl::IndexFile() const {
  if (compaction_.under_way() || state_.unknown_through > 0) return {};
  return [view = shared_->views.With([](const SharedState::Views& views) { return views.newest; }),
          forgotten = compaction_.finished()](int64_t since) {
    return since > 0 && since < forgotten ? ByteSource() : view->IndexFile(since);
  };
}

std::shared_ptr<const BackendReader> StoreImpl::NewSnapshot() const {
  // Held together: a snapshot is of use only while its backend is there.
  struct Held {
    std::shared_ptr<Backend> backend;
    std::unique_ptr<const BackendReader> reader;  // goes first
  };
  auto held = std::make_shared<Held>(Held{backend_, backend_->NewSnapshot()});
  return {held, held->reader.get()};
}

}  // namespace pintle::kv
