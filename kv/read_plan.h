// ReadPlan: the records that a result still lacks, as the key index has selected them.
//
// The index knows each record's revision and size. The caller can therefore reserve the memory and
// choose the thread before any of them is read. A result that comes with a plan is incomplete, and
// must not reach a client until Read has succeeded. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <variant>

#include "absl/status/status.h"
#include "kv/command.h"

namespace pintle::kv {

// What a read may do at once, on the caller's thread.
struct ReadLimits {
  int64_t steps = INT64_MAX;     // index entries visited; beyond them, it fails with CANCELLED
  size_t work_bytes = SIZE_MAX;  // as ReadPlan counts them; the rest is left to a plan
  size_t peak_bytes = SIZE_MAX;  // of the whole response; beyond them, ErrResponseTooLarge
};

class ReadPlan {
 public:
  using Result = std::variant<RangeResult*, PutResult*, DeleteRangeResult*, TxnResult*>;

  virtual ~ReadPlan() = default;

  // An upper bound of the missing pairs, and of the values that a sort holds meanwhile.
  virtual size_t memory_bytes() const = 0;
  // The size of the records to read, and a fixed amount for each.
  virtual size_t work_bytes() const = 0;

  // Completes the result that came with this plan. Once; it may wait for the disk. A view's plan
  // fails with ErrCompacted if a compaction has overtaken it. A write's plan outlasts compactions,
  // and fails only with ErrAppliedButUnreadable.
  virtual absl::Status Read(Result result) = 0;

  absl::Status ReadInto(CommandResult& result) {
    if (auto* put = std::get_if<PutResult>(&result)) return Read(put);
    if (auto* deletion = std::get_if<DeleteRangeResult>(&result)) return Read(deletion);
    return Read(&std::get<TxnResult>(result));
  }
};
using ReadPlanPtr = std::shared_ptr<ReadPlan>;  // null: the result is complete

}  // namespace pintle::kv
