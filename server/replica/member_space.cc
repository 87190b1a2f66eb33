// Member, the part about disk space: bounding the log, defragmenting, and running on a full disk
// (docs/decisions/0008).
#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "kv/errors.h"
#include "server/replica/member.h"
#include "server/replica/space/deletion_size.h"

namespace pintle::server::replica {
namespace {

// The reserve is this much plus half of the store.
constexpr uint64_t kMinReserveBytes = uint64_t{4} << 20;
constexpr uint64_t kMaxReserveBytes = uint64_t{64} << 20;
constexpr uint64_t kMeasureStoreTicks = 10;
// Time for the log thread to remove segments before an urgent pass reports its end.
constexpr int kTrimTicks = 2;
// A transfer that fails blocks proposals for one election timeout.
constexpr int kElectionTimeoutsPerTransfer = 5;
// A snapshot fits on a full disk only if the store has shrunk.
constexpr absl::Duration kSnapshotToFullDiskEvery = absl::Seconds(15);

}  // namespace

void Member::AssembleSpace() {
  const auto folders = [this] {
    return std::vector<std::string>{data_dir_->log_folder(), data_dir_->store_folder()};
  };
  room_ = std::make_unique<RoomWatch>(doors_.files, folders, options_.least_room_bytes);
  // Tables without garbage are no larger than the logical size.
  const uint64_t tables = queue_of_store_->table_bytes();
  const uint64_t garbage = tables - std::min<uint64_t>(tables, store_->size_bytes());
  defragmenter_ =
      std::make_unique<Defragmenter>(doors_.clock, *counters_, options_.min_garbage_bytes, garbage);
  if (options_.least_room_bytes > 0) MeasureDisk(/*measure_store=*/true);
}

bool Member::short_of_room() const {
  return room_->low() || store_writer_->waits_for_room() || log_writer_->waits_for_room();
}

absl::Status Member::CheckRoom(RequestKind kind, std::string_view body) {
  if (quota_->ExceededBy(kind, body)) {
    quota_->Refused();
    alarms_->Raise(
        {.member_id = options_.member_id, .type = kv::AlarmType::kNoSpace, .automatic = true});
    return kv::ErrNoSpace();
  }
  // Known here before the alarm is there; without room it may never get here.
  if (!short_of_room() || integrity_->OthersHaveSpace()) return absl::OkStatus();
  if (Quota::TakesRoom(kind, body)) return kv::ErrNoSpace();
  if (kind != RequestKind::kDeleteRange || options_.reserve == nullptr) return absl::OkStatus();
  const uint64_t free = doors_.files.FreeBytes(options_.data_dir).value_or(0);
  return CheckDeletionFits(*store_->view(), body, free + options_.reserve->size_bytes());
}

// Whether the others continue while lack of space keeps this follower's store from following them.
bool Member::IsLeftBehind(bool dispensable, bool log_stalled) {
  const raft::Index committed = driver_->replica().node().commit_index();
  const raft::Index due = std::exchange(committed_at_last_tick_, committed);
  // A snapshot that does not fit is discarded, after which the disk may no longer count as full.
  if (snapshot_offered_at_ == committed) return dispensable || left_behind_;
  const bool apply_stalled =
      store_writer_->waits_for_room() && apply_worker_->applied_index() < due;
  return dispensable && (log_stalled || apply_stalled);
}

// Driver's thread.
void Member::TickSpace(bool leads) {
  const bool full = short_of_room();
  counters_->disk_full = full;
  if (options_.least_room_bytes > 0 && !look_queued_.exchange(true)) {
    snapshot_worker_->queue().Push([this, measure_store = ticks_ % kMeasureStoreTicks == 0] {
      look_queued_ = false;
      MeasureDisk(measure_store);
    });
  }
  BoundLog();
  const bool stalled = log_writer_->waits_for_room() || backlogged_;
  const bool dispensable = full && integrity_->OthersHaveSpace();
  left_behind_ = !leads && IsLeftBehind(dispensable, stalled);
  driver_->SetThrottle({.entries = stalled,
                        .proposals = backlogged_,
                        .heartbeats = left_behind_ && stalled,
                        .campaigns = dispensable});
  const absl::Time now = doors_.clock.Now();
  if (leads && full && now >= next_transfer_ && driver_->TransferToMemberWithSpace()) {
    next_transfer_ =
        now + kElectionTimeoutsPerTransfer * absl::Milliseconds(options_.election_timeout_ms);
  }
  if (finish_defragment_in_ticks_ > 0 && --finish_defragment_in_ticks_ == 0) FinishDefragment();
  if (defragmenter_->running()) store_writer_->queue().Push({});
  BeginDefragmentIfDue();
}

// The log is kept until the store has flushed, and requests that change nothing fill no memtable.
void Member::BoundLog() {
  const LogRetention& retention = options_.retention;
  const raft::MemoryLog& log = driver_->replica().log();
  const raft::Index durable(store_->durable_sequence().value());
  const raft::Index applied = apply_worker_->applied_index();
  const uint64_t written = wal_->stats().bytes_written;
  if (std::exchange(last_durable_, durable) != durable) wal_bytes_at_flush_ = written;
  const uint64_t excess = BytesAwaitingStore(log, durable, retention);
  const uint64_t max_excess =
      store_writer_->waits_for_room() ? retention.max_unflushed_bytes : retention.max_backlog_bytes;
  // Uncommitted entries alone must not stop replication: it takes a further entry to commit them.
  backlogged_ = excess > max_excess && driver_->replica().node().commit_index() > durable;
  const bool blocked = log_writer_->waits_for_room() || store_writer_->waits_for_room();
  const bool trim = options_.least_room_bytes > 0 && (blocked || defragmenter_->urgent());
  const bool grown =
      std::max(excess, written - wal_bytes_at_flush_) > retention.max_unflushed_bytes;
  if (applied > durable && (grown || trim)) store_writer_->RequestFlush();
  if (trim && driver_->TrimLog()) log_writer_->DropNow();
}

bool Member::MaySendSnapshot(raft::MemberId peer) {
  if (!integrity_->IsFull(peer)) return true;
  const absl::Time now = doors_.clock.Now();
  std::erase_if(snapshots_to_full_disks_,
                [now](const auto& sent) { return now - sent.second >= kSnapshotToFullDiskEvery; });
  return snapshots_to_full_disks_.try_emplace(peer, now).second;
}

// Snapshot thread, and Open.
void Member::MeasureDisk(bool measure_store) {
  if (measure_store) store_file_bytes_ = data_dir_->StoreBytes();
  if (options_.reserve != nullptr) {
    const uint64_t store = std::max<uint64_t>(store_file_bytes_, store_->size_bytes());
    options_.reserve->Resize(std::min(kMinReserveBytes + store / 2, kMaxReserveBytes),
                             /*keep_free_bytes=*/2 * options_.least_room_bytes);
  }
  room_->Look();
}

void Member::Defragment(Defragmenter::Done done) {
  defragmenter_->Request(std::move(done));
  BeginDefragmentIfDue();
}

void Member::BeginDefragmentIfDue() {
  if (!defragmenter_->Due(store_->size_bytes()) || defragment_queued_.exchange(true)) return;
  apply_worker_->queue().Push([this] {
    if (repair_->usable() && store_->compacted()) {
      defragmenter_->Begin();
      store_writer_->queue().Push({});
    }
    defragment_queued_ = false;
  });
}

// Store thread. True: there is more to do at once.
absl::StatusOr<bool> Member::DefragmentStep(storage::WriteBehind& store) {
  PINTLE_ASSIGN_OR_RETURN(const Defragmenter::Progress progress, defragmenter_->Step(store));
  if (progress != Defragmenter::Progress::kDone) return progress == Defragmenter::Progress::kMore;
  if (defragmenter_->urgent()) {
    finish_defragment_in_ticks_ = kTrimTicks;
  } else {
    FinishDefragment();
  }
  return false;
}

// Before the response, so that the client's next request sees the new sizes.
void Member::FinishDefragment() {
  snapshot_worker_->queue().Push([this] {
    index_keeper_.RemoveIfStale(data_dir_->store_folder(), store_->view()->compact_revision());
    MeasureDisk(/*measure_store=*/true);
    defragmenter_->Finish();
  });
}

}  // namespace pintle::server::replica
