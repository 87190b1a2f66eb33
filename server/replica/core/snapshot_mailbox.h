// SnapshotMailbox: the snapshot thread's input.
//
// Threads: any. Bound: one chunk or response per transfer is in flight, ticks are queued only while
// the thread is busy, and periodic tasks hold a TaskSlot.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "raft/message.h"
#include "server/replica/core/batch_queue.h"

namespace pintle::server::replica {

// The store between two batches, and what it stands for.
struct FrozenStore {
  std::shared_ptr<const kv::BackendReader> content;
  raft::SnapshotMeta meta;
};

class SnapshotMailbox {
 public:
  // A follower needs a snapshot, and this is one.
  struct Need {
    raft::MemberId peer;
    FrozenStore frozen;
  };
  struct Ticked {};
  struct LostLeadership {};
  // What is being sent is not to be believed; raft is told, and asks again.
  struct StoreInDoubt {};
  // The installation of what was received has ended.
  struct Installed {
    absl::Status result;
  };
  // An empty store instead of the present one (SnapshotReceiver::StartAnew).
  struct StartAnew {};
  // The rebuilt store is complete, so the one that it replaces can be removed.
  struct StoreConfirmed {};
  // Something else that reads the disk, and can wait (content_check.h).
  using Task = std::function<void()>;
  using Event = std::variant<Need, raft::Message, Ticked, LostLeadership, StoreInDoubt, Installed,
                             StartAnew, StoreConfirmed, Task>;

  void Push(Event event) { queue_.Push(std::move(event)); }
  void Post(Task task) { queue_.Push(std::move(task)); }
  void TickIfBusy() {
    if (busy_.load(std::memory_order_relaxed)) queue_.Push(Ticked{});
  }

  // For the consumer. Busy: a transfer is under way, or an old store is yet to be removed.
  BatchQueue<Event>& queue() { return queue_; }
  void set_busy(bool busy) { busy_.store(busy, std::memory_order_relaxed); }

 private:
  BatchQueue<Event> queue_;
  std::atomic<bool> busy_ = false;
};

}  // namespace pintle::server::replica
