// ApplyWorker: committed entries on their way into the store, in order.
//
// Two threads do it, never at once. A few quick entries that need nothing from the disk the replica
// thread applies itself, as a hand-over costs more than the work. Everything else waits for the
// apply thread, and whatever comes behind it too: large batches, entries that take long, tasks that
// need the store to stand still, slices of compaction. So raft and its heartbeats wait for none of
// them. While the store's queue is full, entries wait here. So they do behind one that needs an
// unreadable record, which is tried again after each task.
//
// Threads: Take from the replica thread; Step from the apply thread (the simulator's only one);
// queue() and GoOn from any.
#pragma once

#include <atomic>
#include <deque>
#include <mutex>
#include <span>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "raft/entry.h"
#include "raft/types.h"
#include "server/replica/apply/applier.h"
#include "server/replica/cluster/peer_directory.h"
#include "server/replica/core/apply_job.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/store_repair.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class ApplyWorker {
 public:
  struct Dependencies {
    MemberCounters& counters;
    Applier& applier;
    const ActiveStore& store;
    const Cluster& cluster;
    const PeerDirectory& peers;
    Lifecycle& lifecycle;
    StoreRepair& repair;
    StoreFreezer& freezer;
    ApplyMailbox& apply_mailbox;
    ApplyProgress& apply_progress;
    LoopMailbox& loop_mailbox;
  };
  explicit ApplyWorker(const Dependencies& dependencies) : deps_(dependencies) {}

  BatchQueue<ApplyMailbox::Event>& queue() { return deps_.apply_mailbox.queue(); }

  // Whether Take may apply anything. Before any thread starts, or from the only one.
  void SetQuickHere(bool on) { quick_here_ = on; }

  // For checkers: Applier::SetObserver.
  void SetObserver(Applier::Observer observer) { deps_.applier.SetObserver(std::move(observer)); }

  // Committed entries. What is quick is applied when this returns, the rest is queued.
  void Take(ApplyJob job);

  // Applies everything that is queued, then does one slice of compaction if `compact` is set, and
  // as many as it takes to keep up with the writes. True while there may be more to compact.
  bool Step(bool compact = true);

  // From the store thread: its queue has shrunk; a write from `queue` has failed.
  void GoOn();
  void WriteFailed(std::weak_ptr<storage::WriteBehind> queue, const absl::Status& why);

 private:
  enum class Progress { kDone, kBatchWasFull, kWaitsForRepair };

  bool MustWait();
  bool ApplyHere(ApplyJob& job);
  void ApplyWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread);
  Progress ApplyJobOf(ApplyJob& job) ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread);
  size_t ApplyBatch(std::span<const raft::Entry> entries, Applier::Pace pace)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(kApplyThread);

  const Dependencies deps_;
  bool quick_here_ = false;
  std::atomic<bool> braked_{false};

  std::mutex turn_;  // held by the thread that has the role kApplyThread
  std::deque<ApplyJob> waiting_ ABSL_GUARDED_BY(kApplyThread);
};

}  // namespace pintle::server::replica
