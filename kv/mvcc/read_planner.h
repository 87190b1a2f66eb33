// ReadPlanner: selects the records of one request's response. It reads them at once while they fit
// its limits, and leaves the rest to a ReadPlan. Lives on the stack of one read or write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "kv/mvcc/past_counts.h"
#include "kv/mvcc/range.h"
#include "kv/mvcc/range_selection.h"
#include "kv/read_plan.h"

namespace pintle::kv {

// What a plan reads from.
class PlanSource {
 public:
  virtual ~PlanSource() = default;
  virtual const RecordReader& records() const = 0;
  // What the client is told when a record of the state at `revision` cannot be read.
  virtual absl::Status ReadFailed(const absl::Status& status, int64_t revision) const = 0;
};

class ReadPlanner {
 public:
  // Of one request's undecided selections. Further ones are decided at once, whatever they read, or
  // a transaction would keep a list of all keys for each of its sorts by value.
  static constexpr size_t kMaxCandidates = 100'000;

  // The time that reading records takes, in visits of an index entry.
  static int64_t StepsToRead(int64_t records, int64_t bytes) {
    constexpr int64_t kWorkBytesPerStep = 256;
    return (records * int64_t{RangeSelection::kWorkBytesPerRecord} + bytes) / kWorkBytesPerStep;
  }

  struct Deferred {
    size_t op;
    int64_t revision;
    RangeSelection selection;
  };

  // With `applying`, it reads only what is in memory there, and never fails.
  ReadPlanner(ReadLimits limits, PastCounts& counts, const PendingRecords* applying = nullptr)
      : left_(limits), counts_(counts), applying_(applying) {}

  // `revision` is ReadRevision's. `op` counts the request's earlier ranges, puts and deletes.
  // Errors: CANCELLED beyond the limit of steps, ErrResponseTooLarge, and those of the records.
  absl::Status Range(const RangeSource& source, const RangeRequest& request, int64_t revision,
                     size_t op, RangeResult& result);
  // Of apply: the newest pair of a live key, or null if that is left to the plan.
  EncodedKeyValue Previous(const RangeSource& source, const KeyEntry& entry, size_t op);
  // Counts the steps that a compare may take. Errors: CANCELLED.
  absl::Status Admit(const RangeSource& source, const Compare& compare);

  bool complete() const { return deferred_.empty(); }
  void ForEachDeferredRecord(absl::FunctionRef<void(Revision)> visit) const;
  ReadPlanPtr TakePlan(std::shared_ptr<const PlanSource> source);

 private:
  bool TakeWork(size_t bytes);
  int64_t Count(const RangeSource& source, const KeyRange& range, int64_t revision);
  absl::Status Select(const RangeSource& source, const RangeRequest& request, int64_t revision,
                      size_t op, RangeResult& result);
  bool IsInMemory(const RangeSelection& selection) const;
  absl::Status CheckSteps() const;

  ReadLimits left_;
  size_t candidates_ = 0;
  PastCounts& counts_;
  const PendingRecords* const applying_;
  std::vector<Deferred> deferred_;
};

}  // namespace pintle::kv
