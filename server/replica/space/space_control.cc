#include "server/replica/space/space_control.h"

#include <algorithm>
#include <utility>

#include "base/timers.h"

namespace pintle::server::replica {
namespace {

// A transfer that fails blocks proposals for one election timeout.
constexpr int kElectionTimeoutsPerTransfer = 5;
constexpr absl::Duration kSnapshotToFullDiskEvery = absl::Seconds(15);

}  // namespace

void SpaceControl::Tick(bool leads, RaftControl& control) {
  kLoopThread.Check();
  const bool full = deps_.disk_space.full();
  deps_.counters.disk_full = full;
  BoundLog(control);
  const bool stalled = deps_.log_mailbox.waits_for_room() || backlogged_;
  const bool dispensable = full && deps_.disk_space.OthersHaveSpace();
  const raft::Index committed = control.replica().node().commit_index();
  left_behind_ = !leads && IsLeftBehind(committed, dispensable, stalled);
  control.SetThrottle({.entries = stalled,
                       .proposals = backlogged_,
                       .heartbeats = left_behind_ && stalled,
                       .campaigns = dispensable});
  const absl::Time now = deps_.clock.Now();
  if (leads && full && now >= next_transfer_ && control.TransferToMemberWithSpace())
    next_transfer_ = now + kElectionTimeoutsPerTransfer * deps_.options.election_timeout();
}

// The log is kept until the store has flushed, and requests that change nothing fill no memtable.
void SpaceControl::BoundLog(RaftControl& control) {
  const LogRetention& retention = deps_.options.retention;
  const Replica& replica = control.replica();
  const raft::Index durable(deps_.store.durable_sequence().value());
  const raft::Index applied = deps_.apply_progress.applied_index();
  const uint64_t written = deps_.wal.stats().bytes_written;
  if (std::exchange(last_durable_, durable) != durable) wal_bytes_at_flush_ = written;
  const bool store_blocked = deps_.store_mailbox.waits_for_room();
  // A repair keeps the whole log, and cannot finish without space.
  const bool keeps_log = store_blocked && deps_.repair.unfinished();
  const uint64_t excess =
      BytesAwaitingStore(replica.log(), keeps_log ? raft::Index{} : durable, retention);
  const uint64_t max_excess =
      store_blocked ? retention.max_unflushed_bytes : retention.max_backlog_bytes;
  // Uncommitted entries alone must not stop replication: it takes a further entry to commit them.
  backlogged_ = excess > max_excess && replica.node().commit_index() > durable;
  const bool blocked = store_blocked || deps_.log_mailbox.waits_for_room();
  const bool trim = deps_.disk_space.is_monitored() && (blocked || deps_.defragmenter.urgent());
  const bool grown =
      std::max(excess, written - wal_bytes_at_flush_) > retention.max_unflushed_bytes;
  if (applied > durable && (grown || trim)) deps_.store_mailbox.RequestFlush();
  if (trim && control.TrimLog()) deps_.log_mailbox.DropNow();
}

bool SpaceControl::IsLeftBehind(raft::Index committed, bool dispensable, bool log_stalled) {
  const raft::Index due = std::exchange(committed_at_last_tick_, committed);
  // A snapshot that does not fit is discarded, after which the disk may no longer count as full.
  if (committed_at_snapshot_offer_ == committed) return dispensable || left_behind_;
  const bool apply_stalled =
      deps_.store_mailbox.waits_for_room() && deps_.apply_progress.applied_index() < due;
  return dispensable && (log_stalled || apply_stalled);
}

void SpaceControl::SnapshotOffered(raft::Index committed) {
  kLoopThread.Check();
  committed_at_snapshot_offer_ = committed;
}

// The snapshot of a repair does not move the commit index.
void SpaceControl::SnapshotInstalled() {
  kLoopThread.Check();
  committed_at_snapshot_offer_.reset();
}

bool SpaceControl::MaySendSnapshot(raft::MemberId follower) {
  kLoopThread.Check();
  if (!deps_.peer_space.IsFull(follower)) return true;
  const absl::Time now = deps_.clock.Now();
  std::erase_if(snapshots_to_full_disks_, [now](const auto& sent) {
    return now - sent.second >= base::Timer("space.snapshot_retry", kSnapshotToFullDiskEvery);
  });
  return snapshots_to_full_disks_.try_emplace(follower, now).second;
}

}  // namespace pintle::server::replica
