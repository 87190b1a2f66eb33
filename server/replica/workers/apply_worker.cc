#include "server/replica/workers/apply_worker.h"

#include <algorithm>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::replica {
namespace {

bool IsHashCheck(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal ||
      !IsProposalOf(RequestKind::kHashCheck, entry.bytes()))
    return false;
  DecodedProposal proposal;
  return DecodeProposal(entry.bytes(), proposal);
}

// The store is frozen after these. The archive needs the part of the journal that the next
// compaction drops.
bool EndsBatch(const raft::Entry& entry) {
  return IsHashCheck(entry) || (entry.kind == raft::EntryKind::kNormal &&
                                IsProposalOf(RequestKind::kCompaction, entry.bytes()));
}

// A larger batch is worth the hand-over: applying is half of the loop's work for a put, and the
// loop can replicate the next batch meanwhile.
constexpr size_t kMostHere = 32;

}  // namespace

void ApplyWorker::Take(ApplyJob job) {
  if (!ApplyHere(job)) queue().Push(std::move(job));
}

// Replica thread. False: it waits for the apply thread, or what is left of it does.
bool ApplyWorker::ApplyHere(ApplyJob& job) {
  if (!quick_here_ || job.entries.size() > kMostHere) return false;
  const std::unique_lock turn(turn_, std::try_to_lock);
  if (!turn) return false;
  const ThreadRole::Scope role(kApplyThread);
  if (!queue().empty() || !waiting_.empty() || MustWait()) return false;
  if (deps_.apply_progress.Drops(job)) return true;
  const size_t applied = ApplyBatch(job.entries, Applier::Pace::kQuick);
  job.entries.erase(job.entries.begin(),
                    job.entries.begin() + static_cast<std::ptrdiff_t>(applied));
  return job.entries.empty() || deps_.apply_progress.stopped();
}

// Asked twice: the writer may be done between the question and the note that somebody waits.
bool ApplyWorker::MustWait() {
  constexpr size_t kLimit = storage::WriteBehind::kMostWaitingBytes;
  const storage::WriteBehind& queue = *deps_.store.write_queue();
  if (queue.waiting_bytes() < kLimit) return false;
  braked_ = true;
  return queue.waiting_bytes() >= kLimit;
}

void ApplyWorker::GoOn() {
  if (braked_.exchange(false)) queue().Push(ApplyJob{});  // wakes, and is nothing to do
}

void ApplyWorker::WriteFailed(std::weak_ptr<storage::WriteBehind> queue, const absl::Status& why) {
  deps_.apply_mailbox.Post([this, queue = std::move(queue), why] {
    // The backend may have been replaced since.
    if (queue.lock() == deps_.store.write_queue()) deps_.repair.WriteFailed(why);
  });
}

bool ApplyWorker::Step(bool compact) {
  const std::lock_guard turn(turn_);
  const ThreadRole::Scope role(kApplyThread);
  for (ApplyMailbox::Event& work : queue().TakeAll()) {
    if (auto* task = std::get_if<ApplyMailbox::Task>(&work)) {
      (*task)();
    } else {
      waiting_.push_back(std::get<ApplyJob>(std::move(work)));
      if (deps_.counters.apply_waits_for_repair) continue;
    }
    ApplyWaiting();
  }
  const kv::Store& store = deps_.store.store();
  if (deps_.apply_progress.stopped() || store.has_unknown_keys()) return false;
  for (bool due = compact; due || store.compaction_is_behind(); due = false) {
    if (!store.compacted() && !deps_.freezer.archive_spool().AllowsCompaction(
                                  store.finished_compaction(), store.view()->compact_revision()))
      return false;
    const absl::StatusOr<bool> more = deps_.applier.CompactSlice();
    if (!more.ok()) deps_.repair.WriteFailed(more.status());
    if (!more.ok() || !*more) return false;
  }
  return true;
}

void ApplyWorker::ApplyWaiting() {
  bool applied = true;
  while (applied && !waiting_.empty() && !MustWait()) {
    const Progress progress = ApplyJobOf(waiting_.front());
    applied = progress != Progress::kWaitsForRepair;
    if (progress == Progress::kDone) waiting_.pop_front();
  }
  if (deps_.counters.apply_waits_for_repair.exchange(!applied) || applied) return;
  base::LogWarning("log entry {} needs an unreadable record, and waits for its repair",
                   waiting_.front().entries.front().id.index.value());
}

// Unless it is done, `job` keeps the entries that are left.
ApplyWorker::Progress ApplyWorker::ApplyJobOf(ApplyJob& job) {
  if (deps_.apply_progress.Drops(job)) return Progress::kDone;
  base::FaultPoint("apply.before_batch");
  std::span<const raft::Entry> rest(job.entries);
  while (!rest.empty()) {
    const auto last = std::find_if(rest.begin(), rest.end() - 1, EndsBatch);
    const auto size = static_cast<size_t>(last - rest.begin()) + 1;
    const size_t applied = ApplyBatch(rest.first(size), Applier::Pace::kAll);
    if (deps_.apply_progress.stopped()) break;
    rest = rest.subspan(applied);
    if (applied < size) {
      job.entries.erase(job.entries.begin(), job.entries.end() - std::ssize(rest));
      return deps_.applier.batch_was_full() ? Progress::kBatchWasFull : Progress::kWaitsForRepair;
    }
    if (IsHashCheck(*last)) deps_.freezer.BeginContentCheck(last->id.index);
  }
  return Progress::kDone;
}

// How many it has applied (Applier::Pace).
size_t ApplyWorker::ApplyBatch(std::span<const raft::Entry> entries, Applier::Pace pace) {
  PINTLE_CHECK(
      entries.empty() || entries.front().id.index == deps_.apply_progress.applied_index() + 1,
      "entries are applied in order, without a gap");
  const absl::StatusOr<size_t> applied = deps_.applier.Apply(entries, pace);
  if (!applied.ok()) {
    deps_.apply_progress.Stop();
    deps_.repair.WriteFailed(applied.status());
    return 0;
  }
  if (*applied == 0) return 0;
  const raft::Index last = entries[*applied - 1].id.index;
  deps_.apply_progress.Advance(last);
  base::FaultPoint("apply.after_batch");
  deps_.repair.AppliedUpTo(last);
  if (deps_.lifecycle.state() == MemberState::kCatchingUp)
    deps_.lifecycle.Applied(last, deps_.peers.HasJoined(), deps_.cluster.AwaitsRise());
  deps_.loop_mailbox.AppliedUpTo(last);
  return *applied;
}

}  // namespace pintle::server::replica
