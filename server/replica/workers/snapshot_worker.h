// SnapshotWorker: the snapshot thread's work, one turn at a time: pieces of snapshots that are sent
// and received, so that neither apply nor raft waits for them.
//
// Thread: snapshot (the simulator's only one). Other threads post to the SnapshotMailbox.
#pragma once

#include <variant>
#include <vector>

#include "raft/message.h"
#include "raft/random.h"
#include "server/replica/apply/store_installer.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/batch_queue.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/snapshots/snapshot_receiver.h"
#include "server/replica/snapshots/snapshot_sender.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/store_repair.h"

namespace pintle::server::replica {

class SnapshotWorker final : private SnapshotSender::Output, private SnapshotReceiver::Output {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    MemberCounters& counters;
    MemberHost& host;
    storage::DataDir& data_dir;
    ActiveStore& store;
    StoreRepair& repair;
    StoreInstaller& installer;
    SnapshotMailbox& snapshot_mailbox;
    ApplyMailbox& apply_mailbox;
    LoopMailbox& loop_mailbox;
  };
  // `first_transfer_id`: drawn at random, so that no two runs name the same one.
  SnapshotWorker(const Dependencies& dependencies, uint64_t first_transfer_id)
      : deps_(dependencies),
        sender_(*this, deps_.clock, deps_.counters.snapshots_sent),
        receiver_(*this, deps_.clock, deps_.counters),
        last_transfer_id_(first_transfer_id) {}

  BatchQueue<SnapshotMailbox::Event>& queue() { return deps_.snapshot_mailbox.queue(); }

  // Does what is queued. False: there was nothing.
  bool Step();

  // Before the snapshot thread starts.
  void WriteInBackground() { receiver_.WriteInBackground(); }

 private:
  void Handle(SnapshotMailbox::Event& event);
  void Take(const raft::Message& message);
  void Tick();
  void OnInstalled(const absl::Status& result);
  void ScheduleRemoval();
  void BeginTransfer(SnapshotMailbox::Need& need);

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
  uint64_t last_transfer_id_ ABSL_GUARDED_BY(kSnapshotThread);
  int64_t unticked_ms_ ABSL_GUARDED_BY(kSnapshotThread) = 0;  // of the transfers' timeouts
  bool has_old_stores_ ABSL_GUARDED_BY(kSnapshotThread) = false;
};

}  // namespace pintle::server::replica
