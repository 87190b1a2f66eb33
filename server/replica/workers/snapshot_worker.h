// SnapshotWorker: the snapshot thread's work, one turn at a time: pieces of snapshots that are sent
// and received, so that neither apply nor raft waits for them.
//
// Thread: snapshot (the simulator's only one); queue() and busy() from any. Bound of the queue: one
// piece or answer per transfer and member is under way, a tick is pushed only while busy().
#pragma once

#include <atomic>
#include <functional>
#include <variant>
#include <vector>

#include "raft/message.h"
#include "raft/random.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/snapshots/snapshot_receiver.h"
#include "server/replica/snapshots/snapshot_sender.h"

namespace pintle::server::replica {

class ActiveStore;
class ApplyWorker;
class Driver;
class StoreInstaller;
class StoreRepair;

class SnapshotWorker final : private SnapshotSender::Output, private SnapshotReceiver::Output {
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
  // Something else that reads the disk, and can wait (content_check.h).
  using Task = std::function<void()>;
  using Event = std::variant<Need, raft::Message, Ticked, LostLeadership, StoreInDoubt, Installed,
                             StartAnew, Task>;

  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    MemberHost& host;
    storage::DataDir& data_dir;
    ActiveStore& store;
    StoreRepair& repair;
    StoreInstaller& installer;
    ApplyWorker& apply_worker;
    Driver& driver;
  };
  // `first_transfer_id`: drawn at random, so that no two runs name the same one.
  SnapshotWorker(const Dependencies& dependencies, uint64_t first_transfer_id)
      : deps_(dependencies),
        sender_(*this, deps_.clock, deps_.counters.snapshots_sent),
        receiver_(*this, deps_.clock, deps_.counters),
        last_transfer_id_(first_transfer_id) {}

  void Post(Task task) { queue_.Push(std::move(task)); }
  BatchQueue<Event>& queue() { return queue_; }
  bool busy() const { return busy_.load(std::memory_order_relaxed); }

  // Does what is queued. False: there was nothing.
  bool Step();

  // Before the snapshot thread starts.
  void WriteInBackground() { receiver_.WriteInBackground(); }

 private:
  void Handle(Event& event);
  void Take(const raft::Message& message);
  void Tick();
  void OnInstalled(const absl::Status& result);
  void BeginTransfer(Need& need);

  void SendChunk(raft::MemberId follower, raft::InstallSnapshot chunk) override;
  void TransferFailed(raft::MemberId follower) override;
  void ReportCorruption(const absl::Status& why) override;
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenNewStore() override;
  void DropNewStore() override;
  void Respond(raft::MemberId leader, raft::InstallSnapshotResponse response) override;
  void Install(ReceivedStore received) override;

  const Dependencies deps_;
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  BatchQueue<Event> queue_;
  uint64_t last_transfer_id_ ABSL_GUARDED_BY(kSnapshotThread);
  bool has_old_stores_ ABSL_GUARDED_BY(kSnapshotThread) = false;
  std::atomic<bool> busy_{false};
};

}  // namespace pintle::server::replica
