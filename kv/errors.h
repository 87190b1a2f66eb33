// The errors that the store itself gives. Code and text are those that etcd's clients match on
// (their api/v3rpc/rpctypes/error.go); the table lives here and nowhere else.
#pragma once

#include <cstdint>

#include "absl/status/status.h"

namespace pintle::kv {

absl::Status
ErrCompacted();  // OUT_OF_RANGE  etcdserver: mvcc: required revision has been compacted
absl::Status
ErrFutureRevision();  // OUT_OF_RANGE  etcdserver: mvcc: required revision is a future revision
absl::Status ErrLeaseNotFound();     // NOT_FOUND     etcdserver: requested lease not found
absl::Status ErrLeaseExists();       // FAILED_PRECONDITION  etcdserver: lease already exists
absl::Status ErrLeaseTtlTooLarge();  // OUT_OF_RANGE  etcdserver: too large lease TTL
absl::Status ErrKeyNotFound();       // INVALID_ARGUMENT  etcdserver: key not found
absl::Status ErrEmptyKey();          // INVALID_ARGUMENT  etcdserver: key is not provided
absl::Status ErrValueProvided();     // INVALID_ARGUMENT  etcdserver: value is provided
absl::Status ErrLeaseProvided();     // INVALID_ARGUMENT  etcdserver: lease is provided
absl::Status ErrTooManyOps();    // INVALID_ARGUMENT  etcdserver: too many operations in txn request
absl::Status ErrDuplicateKey();  // INVALID_ARGUMENT  etcdserver: duplicate key given in txn request
absl::Status ErrInvalidSortOption();  // INVALID_ARGUMENT  etcdserver: invalid sort option
absl::Status ErrInvalidCompare();     // INVALID_ARGUMENT  pintle: unknown result or target …

absl::Status ErrNoSpace();        // RESOURCE_EXHAUSTED  etcdserver: mvcc: database space exceeded
absl::Status ErrCorrupt();        // DATA_LOSS           etcdserver: corrupt cluster
absl::Status ErrTooManyAlarms();  // RESOURCE_EXHAUSTED  pintle: too many alarms

// RESOURCE_EXHAUSTED, for a request that is rejected because of its cost. Never a command's
// outcome.
absl::Status ErrResponseTooLarge();
absl::Status ErrDeletionTooLarge(int64_t fitting_keys);
absl::Status ErrTxnTooLarge();
absl::Status ErrTxnReadsTooMuch();
absl::Status ErrLeaseFull();
absl::Status ErrRevocationTooLarge(int64_t fitting_keys);

// ABORTED, and never a command's outcome: apply needs a record that it cannot read now. Nothing has
// changed, and the same command must be applied again.
absl::Status ErrApplyMustWait(const absl::Status& cause);
inline bool ApplyMustWait(const absl::Status& status) { return absl::IsAborted(status); }

absl::Status ErrRecordMissing();  // DATA_LOSS
// DATA_LOSS: the write has taken effect, and only its response is lost.
absl::Status ErrAppliedButUnreadable(int64_t revision, const absl::Status& cause);

bool IsCompacted(const absl::Status& status);
bool IsFutureRevision(const absl::Status& status);

}  // namespace pintle::kv
