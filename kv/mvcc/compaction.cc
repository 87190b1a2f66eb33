#include "kv/mvcc/compaction.h"

#include "base/fault_point.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {

absl::StatusOr<bool> Compaction::Run(WorkingState& state, int64_t compact_revision) {
  if (compact_revision <= finished_) return false;
  if (target_ <= finished_) {
    begun_ = target_ = compact_revision;
    next_key_.clear();
    gathering_ = true;
  }
  if (gathering_) {
    Gather(state);
  } else {
    PINTLE_RETURN_IF_ERROR(DeleteSlice());
  }
  return compact_revision > finished_;
}

void Compaction::Gather(WorkingState& state) {
  const KeyIndex::Progress progress = state.keys.Compact(
      target_, next_key_, static_cast<int>(slice_), [&](const KeyIndex::Removed& removed) {
        state.size_bytes -= removed.bytes;
        cache_.Erase(removed.revision);
        dead_.push({.main = removed.revision.main,
                    .sub = static_cast<uint32_t>(removed.revision.sub),
                    .tombstone = removed.tombstone});
      });
  next_key_ = progress.next;
  walked_ = !progress.more;
  gathering_ = !walked_ && dead_.size() < kMostGathered;
}

absl::Status Compaction::DeleteSlice() {
  BackendBatch batch;
  for (; batch.ops.size() < slice_ && !dead_.empty(); dead_.pop()) {
    const OldVersion& dead = dead_.top();
    batch.Delete(RecordKey({dead.main, dead.sub}, dead.tombstone != 0));
  }
  deleted_records_ += batch.ops.size();
  const bool finished = dead_.empty() && walked_;
  if (finished) batch.Put(FinishedCompactionKey(), EncodeNumber(target_));
  base::FaultPoint("kv.before_compaction_write");
  PINTLE_RETURN_IF_ERROR(backend_.Apply(batch));
  base::FaultPoint("kv.after_compaction_write");
  if (!dead_.empty()) return absl::OkStatus();
  dead_ = {};  // gives the memory back
  gathering_ = !walked_;
  if (finished) finished_ = target_;
  return absl::OkStatus();
}

}  // namespace pintle::kv
