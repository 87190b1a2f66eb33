// ApplyWorker: committed entries on their way into the store, in order.
//
// Two threads do it, never at once. A few quick entries that need nothing from the disk the replica
// thread applies itself, as a hand-over costs more than the work. Everything else waits for the
// apply thread, and whatever comes behind it too: large batches, entries that take long, tasks that
// need the store to stand still, slices of compaction. So raft and its heartbeats wait for none of
// them. While the store's queue is full, entries wait here.
//
// Threads: Take from the replica thread; Step from the apply thread (the simulator's only one);
// queue(), GoOn and applied_index() from any.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>
#include <span>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "raft/entry.h"
#include "raft/types.h"
#include "server/replica/apply/applier.h"
#include "server/replica/core/apply_job.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/thread_role.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class ActiveStore;
class Driver;
class Lifecycle;
class PeerDirectory;
class StoreFreezer;
class StoreRepair;

class ApplyWorker {
 public:
  struct Dependencies {
    Applier& applier;
    const ActiveStore& store;
    const PeerDirectory& peers;
    Lifecycle& lifecycle;
    StoreRepair& repair;
    StoreFreezer& freezer;
    Driver& driver;
  };
  ApplyWorker(const Dependencies& dependencies, raft::Index applied_index)
      : deps_(dependencies), applied_index_(applied_index.value()) {}

  // A task runs between two batches.
  using Task = absl::AnyInvocable<void()>;
  using Work = std::variant<ApplyJob, Task>;
  void Post(Task task) { queue_.Push(std::move(task)); }
  BatchQueue<Work>& queue() { return queue_; }

  // Whether Take may apply anything. Before any thread starts, or from the only one.
  void SetQuickHere(bool on) { quick_here_ = on; }

  // For checkers: Applier::SetObserver.
  void SetObserver(Applier::Observer observer) { deps_.applier.SetObserver(std::move(observer)); }
  // Is told what has been installed.
  using RestoreObserver = std::function<void(const raft::SnapshotMeta&)>;
  void SetRestoreObserver(RestoreObserver observer) { restored_ = std::move(observer); }

  using RewindObserver = std::function<void(raft::Index)>;
  void SetRewindObserver(RewindObserver observer) { rewound_ = std::move(observer); }

  // Committed entries. What is quick is applied when this returns, the rest is queued.
  void Take(ApplyJob job);

  // Applies everything that is queued, then does one slice of compaction if `compact` is set, and
  // as many as it takes to keep up with the writes. True while there may be more to compact.
  bool Step(bool compact = true);

  // From the store thread: its queue has shrunk; a write from `queue` has failed.
  void GoOn();
  void WriteFailed(std::weak_ptr<storage::WriteBehind> queue, const absl::Status& why);

  // From a task: what is queued, or comes, is dropped until the store has another
  // content.
  void Stop();
  // From a task: the store is that snapshot now, or is at an older position. The epoch that begins
  // (apply_job.h).
  uint64_t Restored(const raft::SnapshotMeta& meta);
  uint64_t Rewound(raft::Index index);

  raft::Index applied_index() const {
    return raft::Index(applied_index_.load(std::memory_order_acquire));
  }

 private:
  bool IsDropped(const ApplyJob& job) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread) {
    return job.epoch != epoch_ || stopped_;
  }
  bool MustWait();
  bool ApplyHere(ApplyJob& job);
  void ApplyJobOf(const ApplyJob& job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread);
  size_t ApplyBatch(std::span<const raft::Entry> entries, Applier::Pace pace)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread);
  uint64_t Begin(raft::Index index);
  void AdvanceLifecycle(raft::Index applied);

  const Dependencies deps_;
  BatchQueue<Work> queue_;
  RestoreObserver restored_;
  RewindObserver rewound_;
  bool quick_here_ = false;
  std::atomic<bool> braked_{false};
  std::atomic<uint64_t> applied_index_;

  std::mutex turn_;  // held by the thread that has the role kApplyThread
  std::deque<ApplyJob> waiting_ ABSL_GUARDED_BY(kApplyThread);  // for the store's queue to shrink
  uint64_t epoch_ ABSL_GUARDED_BY(kApplyThread) = 0;
  bool stopped_ ABSL_GUARDED_BY(kApplyThread) = false;
};

}  // namespace pintle::server::replica
