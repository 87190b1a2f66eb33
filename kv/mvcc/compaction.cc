#include "kv/mvcc/compaction.h"

#include <memory>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {

absl::Status Compaction::Run(WorkingState& state, int64_t compact_revision) {
  if (compact_revision <= finished_) return absl::OkStatus();
  if (!under_way()) target_ = compact_revision;
  std::vector<DeadRecord> dead;
  KeyIndex::Progress progress = state.keys.Compact(
      target_, next_key_, slice_, [&](std::string_view key, const DeadRecord& removed) {
        state.Resize(key, -int64_t{removed.bytes});
        ++deleted_records_;
        dead.push_back(removed);
      });
  cache_.Erase(dead);
  dead_.insert(dead_.end(), dead.begin(), dead.end());
  debt_ -= slice_;
  next_key_ = std::move(progress.next);
  return progress.more ? absl::OkStatus() : Finish();
}

absl::Status Compaction::Finish() {
  BackendBatch batch;
  batch.dead = std::make_shared<const std::deque<DeadRecord>>(std::exchange(dead_, {}));
  batch.Put(FinishedCompactionKey(), EncodeNumber(target_));
  base::FaultPoint("kv.before_compaction_write");
  PINTLE_RETURN_IF_ERROR(backend_.TakeBatch(std::move(batch)));
  base::FaultPoint("kv.after_compaction_write");
  finished_ = target_;
  debt_ = 0;
  return absl::OkStatus();
}

}  // namespace pintle::kv
