#include "server/replica/integrity/store_scanner.h"

#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr int kHashSlicesPerTick = 4;  // a fifth of a core, while no client waits
constexpr uint64_t kMeasureAmpleSpaceTicks = 5;
constexpr uint64_t kMeasureStoreTicks = 10;

}  // namespace

void StoreScanner::ScheduleTick() {
  const bool measures = ++ticks_ % kMeasureAmpleSpaceTicks == 0 || !deps_.disk_space.is_ample();
  const bool has_work = (measures && deps_.disk_space.is_monitored()) ||
                        deps_.content_check.busy() || deps_.kv_hashes.busy();
  if (has_work && tick_.Claim()) deps_.snapshot_mailbox.Post([this] { Tick(); });
}

void StoreScanner::Tick() {
  kSnapshotThread.Check();
  tick_.Release();
  StepHashes();
  StepContentCheck();
  deps_.abstention.Retry();
  if (!deps_.disk_space.is_monitored()) return;
  const uint64_t period = ticks_ / kMeasureStoreTicks;
  deps_.disk_space.Measure(/*with_store_files=*/std::exchange(measured_period_, period) != period);
}

void StoreScanner::StepContentCheck() {
  const absl::StatusOr<std::optional<Checkpoint>> result = deps_.content_check.Step();
  if (absl::IsDataLoss(result.status())) deps_.repair.ReportCorruption(result.status());
  if (!result.ok() || !result->has_value()) return;
  Checkpoint reached = **result;
  if (!deps_.abstention.MayVoteIn(reached.index)) reached.hash = Checkpoint::kNoWitness;
  deps_.integrity.Reached(reached);
  base::FaultPoint("check.done");
}

void StoreScanner::ScheduleKvHash(int64_t revision, KvHashes::Done done) {
  if (const absl::Status status = CheckAvailable(); !status.ok()) return done(status);
  deps_.kv_hashes.HashKv(revision, Timed(deps_.counters.key_hashes, std::move(done)));
  ScheduleHashing();
}

void StoreScanner::ScheduleContentHash(KvHashes::Done done) {
  if (const absl::Status status = CheckAvailable(); !status.ok()) return done(status);
  deps_.kv_hashes.HashAll(Timed(deps_.counters.content_hashes, std::move(done)));
  ScheduleHashing();
}

void StoreScanner::ScheduleCompactionHash(const kv::ReadView& view, kv::KvHashSpan span) {
  deps_.kv_hashes.Compacted(view, span);
  ScheduleHashing();
}

absl::Status StoreScanner::CheckAvailable() const {
  if (deps_.lifecycle.stopping()) return ErrStopped();
  return deps_.lifecycle.repairing() ? ErrStoreUnderRepair() : absl::OkStatus();
}

KvHashes::Done StoreScanner::Timed(base::Histogram<15>& times, KvHashes::Done done) const {
  return [&times, &clock = deps_.clock, begun = deps_.clock.Now(),
          done = std::move(done)](const absl::StatusOr<KvHashes::Answer>& hash) mutable {
    if (hash.ok()) times.Observe(clock.Now() - begun);
    done(hash);
  };
}

void StoreScanner::ScheduleHashing() {
  if (!deps_.kv_hashes.busy() || !hashing_.Claim()) return;
  deps_.snapshot_mailbox.Post([this] {
    hashing_.Release();
    StepHashes();
  });
}

// A few slices at a time, so that snapshots are sent in between.
void StoreScanner::StepHashes() {
  kSnapshotThread.Check();
  for (int slice = 0; slice < kHashSlicesPerTick && deps_.kv_hashes.busy(); ++slice) {
    const absl::Status read = deps_.kv_hashes.Step();
    if (absl::IsDataLoss(read)) deps_.repair.ReportCorruption(read);
  }
  // A hash that is under way keeps compacted values on the disk.
  if (deps_.kv_hashes.urgent() || deps_.defragmenter.urgent() || deps_.counters.disk_full)
    ScheduleHashing();
}

}  // namespace pintle::server::replica
