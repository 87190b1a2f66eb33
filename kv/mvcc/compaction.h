// Compaction: removes, slice by slice, the records that nobody can ask for any more.
//
// The logical side (readers are refused) happened when the Compact command was applied, and its
// marker is stored in the same batch; so a compaction that was interrupted is taken up again at
// Open. Apply thread.
//
// The index is walked by key, the backend is cleared by revision, which is its own order: dead
// records that lie beside each other cost it one rewrite of that place, and scattered ones a
// rewrite of everything, again and again. So up to kMostGathered are put in order in between.
#pragma once

#include <cstddef>
#include <cstdint>
#include <queue>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/mvcc/working_state.h"
#include "kv/record/value_cache.h"

namespace pintle::kv {

class Compaction {
 public:
  static constexpr size_t kMostGathered = 1'000'000;  // 16 MB

  Compaction(Backend& backend, ValueCache& cache, int slice)
      : backend_(backend), cache_(cache), slice_(static_cast<size_t>(slice)) {}

  // What Open found: everything below `finished` is gone already, and below `scheduled` some may
  // be.
  void Resume(int64_t finished, int64_t scheduled) {
    finished_ = finished;
    begun_ = scheduled;
  }

  // Since it was made.
  uint64_t deleted_records() const { return deleted_records_; }

  bool FinishedUpTo(int64_t compact_revision) const { return compact_revision <= finished_; }
  // The index may have forgotten records that the backend still has.
  bool under_way() const { return begun_ > finished_; }
  int64_t finished() const { return finished_; }  // -1: none

  // Forgets, or deletes, up to one slice of what is dead at `compact_revision`; true while there is
  // more. The index forgets before the backend does.
  absl::StatusOr<bool> Run(WorkingState& state, int64_t compact_revision);

 private:
  void Gather(WorkingState& state);
  absl::Status DeleteSlice();

  Backend& backend_;
  ValueCache& cache_;
  const size_t slice_;
  uint64_t deleted_records_ = 0;
  int64_t finished_ = -1;
  int64_t begun_ = -1;
  int64_t target_ = -1;  // of the walk under way; equal to finished_ when there is none
  std::string next_key_;
  bool walked_ = false;     // the whole index
  bool gathering_ = false;  // else deleting
  struct Later {
    bool operator()(const OldVersion& a, const OldVersion& b) const {
      return a.main != b.main ? a.main > b.main : a.sub > b.sub;
    }
  };
  // What the backend still has, the oldest first. Not sorted at once: that would take long.
  std::priority_queue<OldVersion, std::vector<OldVersion>, Later> dead_;
};

}  // namespace pintle::kv
