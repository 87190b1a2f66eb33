// Txn: compares first, all of them; then what could still fail; then the operations.
#pragma once

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/command.h"
#include "kv/mvcc/range.h"
#include "kv/mvcc/write_txn.h"

namespace pintle::kv {

// Which branch every transaction of the tree takes, in the order of execution: the outer one first,
// then the nested ones of the branch taken.
struct TxnPath {
  absl::InlinedVector<bool, 16> branches;
  uint32_t comparisons = 0;  // evaluated; a list ends at the first that fails
};

// Every compare on the path is evaluated on `source`, before anything runs. Fails only if a record
// cannot be read.
absl::StatusOr<TxnPath> ChooseBranches(const RangeSource& source, const TxnRequest& request);

// A range of a transaction: its revision is readable. A negative one is not taken for "newest"
// here.
absl::Status CheckRangeInTxn(const RangeRequest& request, int64_t revision,
                             int64_t compact_revision);

// Applies a transaction. On an error nothing has changed. ErrApplyMustWait: a value that a
// compare or ignore_value needs cannot be read.
absl::Status ApplyTxn(WorkingState& state, WriteTxn& txn, const TxnRequest& request,
                      TxnResult& result);

// For a transaction of ranges only.
absl::StatusOr<TxnResult> ReadTxn(const RangeSource& source, const TxnRequest& request,
                                  ReadPlanner& planner);

}  // namespace pintle::kv
