#include "server/replica/workers/apply_worker.h"

#include <algorithm>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "server/replica/cluster/peer_directory.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/workers/driver.h"

namespace pintle::server::replica {
namespace {

bool IsHashCheck(const raft::Entry& entry) {
  DecodedProposal proposal;
  return entry.kind == raft::EntryKind::kNormal && DecodeProposal(entry.bytes(), proposal) &&
         proposal.kind == RequestKind::kHashCheck;
}

// A larger batch is worth the hand-over: applying is half of the loop's work for a put, and the
// loop can replicate the next batch meanwhile.
constexpr size_t kMostHere = 32;

}  // namespace

void ApplyWorker::Take(ApplyJob job) {
  if (!ApplyHere(job)) queue_.Push(std::move(job));
}

// Replica thread. False: it waits for the apply thread, or what is left of it does.
bool ApplyWorker::ApplyHere(ApplyJob& job) {
  if (!quick_here_ || job.entries.size() > kMostHere) return false;
  const std::unique_lock turn(turn_, std::try_to_lock);
  if (!turn) return false;
  const ThreadRole::Scope role(kApplyThread);
  if (!queue_.empty() || !waiting_.empty() || MustWait()) return false;
  if (IsDropped(job)) return true;
  const size_t applied = ApplyBatch(job.entries, Applier::Pace::kQuick);
  job.entries.erase(job.entries.begin(),
                    job.entries.begin() + static_cast<std::ptrdiff_t>(applied));
  return job.entries.empty() || stopped_;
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
  if (braked_.exchange(false)) queue_.Push(ApplyJob{});  // wakes, and is nothing to do
}

void ApplyWorker::WriteFailed(std::weak_ptr<storage::WriteBehind> queue, const absl::Status& why) {
  Post([this, queue = std::move(queue), why] {
    // The backend may have been replaced since.
    if (queue.lock() == deps_.store.write_queue()) deps_.repair.WriteFailed(why);
  });
}

bool ApplyWorker::Step(bool compact) {
  const std::lock_guard turn(turn_);
  const ThreadRole::Scope role(kApplyThread);
  for (Work& work : queue_.TakeAll()) {
    if (auto* task = std::get_if<Task>(&work)) {
      (*task)();
    } else {
      waiting_.push_back(std::get<ApplyJob>(std::move(work)));
    }
    for (; !waiting_.empty() && !MustWait(); waiting_.pop_front()) ApplyJobOf(waiting_.front());
  }
  if (stopped_) return false;
  const kv::Store& store = deps_.store.store();
  for (bool due = compact; due || store.compaction_is_behind(); due = false) {
    const absl::StatusOr<bool> more = deps_.applier.CompactSlice();
    if (!more.ok()) deps_.repair.WriteFailed(more.status());
    if (!more.ok() || !*more) return false;
  }
  return true;
}

void ApplyWorker::ApplyJobOf(const ApplyJob& job) {
  if (IsDropped(job)) return;
  base::FaultPoint("apply.before_batch");
  std::span<const raft::Entry> rest(job.entries);
  while (!rest.empty() && !stopped_) {
    const auto check = std::find_if(rest.begin(), rest.end(), IsHashCheck);
    const bool ends_with_check = check != rest.end();
    const auto size = static_cast<size_t>(check - rest.begin()) + (ends_with_check ? 1 : 0);
    ApplyBatch(rest.first(size), Applier::Pace::kAll);
    if (ends_with_check && !stopped_) deps_.freezer.BeginContentCheck(check->id.index);
    rest = rest.subspan(size);
  }
}

// How many it has applied: all, or those before the first that is not quick.
size_t ApplyWorker::ApplyBatch(std::span<const raft::Entry> entries, Applier::Pace pace) {
  PINTLE_CHECK(entries.empty() || entries.front().id.index == applied_index() + 1,
               "entries are applied in order, without a gap");
  const absl::StatusOr<size_t> applied = deps_.applier.Apply(entries, pace);
  if (!applied.ok()) {
    stopped_ = true;
    deps_.repair.WriteFailed(applied.status());
    return 0;
  }
  if (*applied == 0) return 0;
  const raft::Index last = entries[*applied - 1].id.index;
  applied_index_.store(last.value(), std::memory_order_release);
  base::FaultPoint("apply.after_batch");
  deps_.repair.AppliedUpTo(last);
  AdvanceLifecycle(last);
  deps_.driver.AppliedUpTo(last);
  return *applied;
}

void ApplyWorker::AdvanceLifecycle(raft::Index applied) {
  if (deps_.lifecycle.state() == MemberState::kCatchingUp)
    deps_.lifecycle.Applied(applied, deps_.peers.HasJoined());
}

void ApplyWorker::Stop() {
  kApplyThread.Check();
  stopped_ = true;
}

uint64_t ApplyWorker::Begin(raft::Index index) {
  kApplyThread.Check();
  stopped_ = false;
  applied_index_.store(index.value(), std::memory_order_release);
  return ++epoch_;
}

uint64_t ApplyWorker::Restored(const raft::SnapshotMeta& meta) {
  if (restored_) restored_(meta);
  AdvanceLifecycle(meta.last_entry.index);
  return Begin(meta.last_entry.index);
}

uint64_t ApplyWorker::Rewound(raft::Index index) {
  if (rewound_) rewound_(index);
  return Begin(index);
}

}  // namespace pintle::server::replica
