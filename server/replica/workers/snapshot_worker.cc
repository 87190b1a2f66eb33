#include "server/replica/workers/snapshot_worker.h"

#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "server/replica/core/background_tick.h"

namespace pintle::server::replica {

bool SnapshotWorker::Step() {
  const ThreadRole::Scope role(kSnapshotThread);
  std::vector<SnapshotMailbox::Event> events = queue().TakeAll();
  for (SnapshotMailbox::Event& event : events) Handle(event);
  deps_.snapshot_mailbox.set_busy(sender_.busy() || receiver_.busy() || has_old_stores_);
  return !events.empty();
}

void SnapshotWorker::Handle(SnapshotMailbox::Event& event) {
  struct Visitor {
    SnapshotWorker& self;
    void operator()(SnapshotMailbox::Need& need) const { self.BeginTransfer(need); }
    void operator()(const raft::Message& message) const { self.Take(message); }
    void operator()(SnapshotMailbox::Ticked) const { self.Tick(); }
    void operator()(SnapshotMailbox::LostLeadership) const { self.sender_.DropAll(); }
    void operator()(SnapshotMailbox::StoreInDoubt) const { self.sender_.FailAll(); }
    void operator()(const SnapshotMailbox::Installed& installed) const {
      self.OnInstalled(installed.result);
    }
    void operator()(SnapshotMailbox::StartAnew) const { self.receiver_.StartAnew(); }
    void operator()(SnapshotMailbox::StoreConfirmed) const { self.ScheduleRemoval(); }
    void operator()(const SnapshotMailbox::Task& task) const { task(); }
  };
  std::visit(Visitor{*this}, event);
}

void SnapshotWorker::Take(const raft::Message& message) {
  if (const auto* piece = std::get_if<raft::InstallSnapshot>(&message.body)) {
    receiver_.Take(message.from, *piece);
  } else if (const auto* answer = std::get_if<raft::InstallSnapshotResponse>(&message.body)) {
    sender_.Answer(message.from, *answer);
  }
}

void SnapshotWorker::BeginTransfer(SnapshotMailbox::Need& need) {
  kSnapshotThread.Check();
  sender_.Begin(need.peer, std::move(need.frozen), ++last_transfer_id_);
}

void SnapshotWorker::OnInstalled(const absl::Status& result) {
  receiver_.Installed(result);
  ScheduleRemoval();
}

void SnapshotWorker::ScheduleRemoval() {
  kSnapshotThread.Check();
  has_old_stores_ = true;
}

void SnapshotWorker::Tick() {
  kSnapshotThread.Check();
  receiver_.TickPause();
  // A long heartbeat interval means a slow network, but a short one makes no disk faster.
  unticked_ms_ += kBackgroundTick.count();
  if (unticked_ms_ >= deps_.options.heartbeat_interval_ms) {
    unticked_ms_ = 0;
    sender_.Tick();
    receiver_.Tick();
  }
  if (!has_old_stores_ || !deps_.store.OldBackendsAreClosed()) return;
  has_old_stores_ = false;
  if (const absl::Status removed = deps_.data_dir.RemoveOldStores(); !removed.ok())
    base::LogWarning("failed to remove the old store: {}", removed.ToString());
}

void SnapshotWorker::SendChunk(raft::MemberId follower, raft::InstallSnapshot chunk) {
  deps_.loop_mailbox.Post([follower, chunk = std::move(chunk)](Replica& replica) mutable {
    if (chunk.offset == 0) replica.node().SnapshotSending(follower, chunk.meta.last_entry.index);
    replica.node().SendSnapshotMessage(follower, std::move(chunk));
  });
}

void SnapshotWorker::TransferFailed(raft::MemberId follower) {
  deps_.loop_mailbox.SnapshotFailed(follower);
}

void SnapshotWorker::ReportCorruption(const absl::Status& why) {
  deps_.repair.ReportCorruption(why);
}

absl::StatusOr<std::unique_ptr<kv::Backend>> SnapshotWorker::OpenNewStore() {
  PINTLE_ASSIGN_OR_RETURN(const std::string folder, deps_.data_dir.NewStoreFolder());
  return deps_.host.OpenBackend(folder);
}

void SnapshotWorker::DropNewStore() {
  if (const absl::Status dropped = deps_.data_dir.DropNewStore(); !dropped.ok())
    base::LogWarning("failed to remove an unused store: {}", dropped.ToString());
}

void SnapshotWorker::Respond(raft::MemberId leader, raft::InstallSnapshotResponse response) {
  deps_.loop_mailbox.Post([leader, response](Replica& replica) {
    replica.node().SendSnapshotMessage(leader, response);
  });
}

void SnapshotWorker::Install(ReceivedStore received) {
  deps_.apply_mailbox.Post([this, received = std::move(received)]() mutable {
    deps_.snapshot_mailbox.Push(
        SnapshotMailbox::Installed{deps_.installer.Install(std::move(received))});
  });
}

}  // namespace pintle::server::replica
