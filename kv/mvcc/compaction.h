// Compaction: removes from the key index, slice by slice, the versions that can no longer be read.
//
// Readers are rejected from the moment the Compact command is applied, and its revision is stored
// in the same batch. The backend learns of the dead records only at the end, in one batch with the
// finished revision, so a tombstone never disappears before an older version of its key. A
// compaction that a crash interrupts starts again at Open. Apply thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/status/status.h"
#include "kv/backend.h"
#include "kv/mvcc/working_state.h"
#include "kv/record/value_cache.h"

namespace pintle::kv {

class Compaction {
 public:
  // A walk visits each version of a changed key, also those that it keeps: up to four for each
  // write since the previous compaction, if that one kept as much history again.
  static constexpr int64_t kVersionsPerWrite = 8;

  Compaction(Backend& backend, ValueCache& cache, int slice)
      : backend_(backend), cache_(cache), slice_(slice) {}

  // What Open found.
  void Resume(int64_t finished) { finished_ = target_ = finished; }

  // Since it was made.
  uint64_t deleted_records() const { return deleted_records_; }

  bool FinishedUpTo(int64_t compact_revision) const { return compact_revision <= finished_; }
  // The index has forgotten records that the backend still has.
  bool under_way() const { return target_ > finished_; }
  int64_t finished() const { return finished_; }  // -1: none

  // So many records were written while a compaction was due.
  void AddDebt(size_t records) { debt_ += kVersionsPerWrite * static_cast<int64_t>(records); }
  bool behind() const { return debt_ >= slice_; }

  // One slice of the walk that is under way, or of a new one to `compact_revision`.
  absl::Status Run(WorkingState& state, int64_t compact_revision);

 private:
  absl::Status Finish();

  Backend& backend_;
  ValueCache& cache_;
  const int slice_;
  uint64_t deleted_records_ = 0;
  int64_t finished_ = -1;
  int64_t target_ = -1;  // of the walk under way; equal to finished_ when there is none
  int64_t debt_ = 0;     // versions to visit; negative when the walk is ahead
  std::string next_key_;
  std::deque<DeadRecord> dead_;  // no larger than the versions that the index has dropped
};

}  // namespace pintle::kv
