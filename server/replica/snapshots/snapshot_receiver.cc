#include "server/replica/snapshots/snapshot_receiver.h"

#include <algorithm>
#include <utility>

#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"

namespace pintle::server::replica {

void SnapshotReceiver::Take(raft::MemberId from, const raft::InstallSnapshot& piece) {
  const bool known = transfer_ && transfer_->id == piece.transfer_id && transfer_->from == from;
  if (!known) {
    // Asked again when that is over; whoever is still needed then gets an answer.
    if (transfer_ && transfer_->installing) return;
    if (piece.offset != 0) return output_.Respond(from, {.transfer_id = piece.transfer_id});
    if (pause_ticks_ > 0)
      return output_.Respond(from, {.transfer_id = piece.transfer_id, .failed = true});
    if (const absl::Status begun = Begin(from, piece.transfer_id); !begun.ok()) return Fail(begun);
  }
  transfer_->silent_ticks = 0;
  // Loading a large store takes longer than the sender waits, so its repetitions are answered.
  if (!transfer_->installing && piece.offset == transfer_->next_offset) {
    if (const absl::Status fed = Feed(piece); !fed.ok()) return Fail(fed);
    if (transfer_->installing) return;
  }
  output_.Respond(from, {.transfer_id = piece.transfer_id, .next_offset = transfer_->next_offset});
}

absl::Status SnapshotReceiver::Begin(raft::MemberId from, uint64_t id) {
  Drop();
  transfer_ = std::make_unique<Transfer>();
  transfer_->from = from;
  transfer_->id = id;
  if (from != raft::kNoMember) counters_.snapshots_received.Begun(from.value(), clock_.Now());
  base::FaultPoint("snapshot.receive_begun");
  PINTLE_ASSIGN_OR_RETURN(transfer_->backend, output_.OpenNewStore());
  if (in_background_) transfer_->writer = std::make_unique<BackgroundWriter>(*transfer_->backend);
  transfer_->reader =
      std::make_unique<kv::SnapshotReader>([&transfer = *transfer_](kv::BackendBatch batch) {
        return transfer.writer != nullptr ? transfer.writer->Add(std::move(batch))
                                          : transfer.backend->Apply(batch);
      });
  return absl::OkStatus();
}

absl::Status SnapshotReceiver::Feed(const raft::InstallSnapshot& piece) {
  if (piece.data) {
    PINTLE_RETURN_IF_ERROR(transfer_->reader->Feed(*piece.data));
    transfer_->next_offset += piece.data->size();
    counters_.snapshot_bytes_received.Add(piece.data->size());
  }
  base::FaultPoint("snapshot.piece_written");
  return piece.done ? Complete(piece.meta) : absl::OkStatus();
}

absl::Status SnapshotReceiver::Complete(const raft::SnapshotMeta& meta) {
  PINTLE_RETURN_IF_ERROR(transfer_->reader->Finish());
  const kv::SnapshotHead head = transfer_->reader->head();
  if (head.sequence.value() != meta.last_entry.index.value() ||
      head.term != meta.last_entry.term.value()) {
    return absl::DataLossError("the snapshot does not match its announced metadata");
  }
  if (transfer_->writer != nullptr) PINTLE_RETURN_IF_ERROR(transfer_->writer->Finish());
  transfer_->reader.reset();
  base::FaultPoint("snapshot.before_flush");
  const absl::Time begun = clock_.Now();
  const absl::Status synced = transfer_->backend->Flush();
  counters_.snapshot_syncs.Observe(clock_.Now() - begun);
  PINTLE_RETURN_IF_ERROR(synced);
  base::FaultPoint("snapshot.received");
  counters_.snapshots_received.Ended(transfer_->from.value(), true, clock_.Now());
  transfer_->installing = true;
  output_.Install({std::move(transfer_->backend), meta});
  return absl::OkStatus();
}

void SnapshotReceiver::StartAnew() {
  if (transfer_ && transfer_->installing) return;
  if (const absl::Status begun = Begin(raft::kNoMember, 0); !begun.ok()) {
    base::LogError("cannot create a new store: {}", begun.ToString());
    return Drop();
  }
  transfer_->reader.reset();
  transfer_->installing = true;
  output_.Install({.backend = std::move(transfer_->backend), .empty = true});
}

void SnapshotReceiver::Installed(const absl::Status& result) {
  if (!transfer_ || !transfer_->installing) return;
  const bool asked_for = transfer_->from != raft::kNoMember;
  if (!asked_for && !result.ok()) return Drop();
  if (!result.ok()) return Fail(result);
  if (asked_for) output_.Respond(transfer_->from, {.transfer_id = transfer_->id, .done = true});
  transfer_.reset();
}

void SnapshotReceiver::Fail(const absl::Status& why) {
  base::LogError("failed to install a snapshot: {}", why.ToString());
  if (absl::IsResourceExhausted(why))
    pause_ticks_ = std::min(transfer_->next_offset / kBytesPerPauseTick, kMaxPauseTicks);
  output_.Respond(transfer_->from, {.transfer_id = transfer_->id, .failed = true});
  Drop();
}

void SnapshotReceiver::Drop() {
  if (!transfer_) return;
  if (transfer_->from != raft::kNoMember && !transfer_->installing) {
    counters_.snapshots_received.Ended(transfer_->from.value(), false, clock_.Now());
  }
  transfer_.reset();
  output_.DropNewStore();
}

void SnapshotReceiver::TickPause() {
  if (pause_ticks_ > 0) --pause_ticks_;
}

void SnapshotReceiver::Tick() {
  if (!transfer_ || transfer_->installing) return;
  if (++transfer_->silent_ticks >= kForgetTicks) Drop();
}

}  // namespace pintle::server::replica
