#include "kv/errors.h"

#include <string_view>

#include "absl/strings/str_cat.h"

namespace pintle::kv {
namespace {

constexpr std::string_view kCompacted = "etcdserver: mvcc: required revision has been compacted";
constexpr std::string_view kFutureRevision =
    "etcdserver: mvcc: required revision is a future revision";

bool Is(const absl::Status& status, std::string_view message) {
  const auto actual = status.message();
  return status.code() == absl::StatusCode::kOutOfRange &&
         std::string_view(actual.data(), actual.size()) == message;
}

}  // namespace

absl::Status ErrCompacted() {
  return absl::OutOfRangeError({kCompacted.data(), kCompacted.size()});
}
absl::Status ErrFutureRevision() {
  return absl::OutOfRangeError({kFutureRevision.data(), kFutureRevision.size()});
}
absl::Status ErrLeaseNotFound() {
  return absl::NotFoundError("etcdserver: requested lease not found");
}
absl::Status ErrLeaseExists() {
  return absl::FailedPreconditionError("etcdserver: lease already exists");
}
absl::Status ErrLeaseTtlTooLarge() {
  return absl::OutOfRangeError("etcdserver: too large lease TTL");
}
absl::Status ErrKeyNotFound() { return absl::InvalidArgumentError("etcdserver: key not found"); }
absl::Status ErrEmptyKey() { return absl::InvalidArgumentError("etcdserver: key is not provided"); }
absl::Status ErrValueProvided() {
  return absl::InvalidArgumentError("etcdserver: value is provided");
}
absl::Status ErrLeaseProvided() {
  return absl::InvalidArgumentError("etcdserver: lease is provided");
}
absl::Status ErrTooManyOps() {
  return absl::InvalidArgumentError("etcdserver: too many operations in txn request");
}
absl::Status ErrDuplicateKey() {
  return absl::InvalidArgumentError("etcdserver: duplicate key given in txn request");
}
absl::Status ErrInvalidSortOption() {
  return absl::InvalidArgumentError("etcdserver: invalid sort option");
}
absl::Status ErrInvalidCompare() {
  return absl::InvalidArgumentError("pintle: unknown result or target in a comparison");
}
absl::Status ErrNoSpace() {
  return absl::ResourceExhaustedError("etcdserver: mvcc: database space exceeded");
}
absl::Status ErrCorrupt() { return absl::DataLossError("etcdserver: corrupt cluster"); }
absl::Status ErrTooManyAlarms() { return absl::ResourceExhaustedError("pintle: too many alarms"); }

absl::Status ErrResponseTooLarge() {
  return absl::ResourceExhaustedError(
      "pintle: the response would exceed the member's memory limit: read fewer keys at a time, or "
      "raise --memory-limit-bytes");
}
absl::Status ErrDeletionTooLarge(int64_t fitting_keys) {
  return absl::ResourceExhaustedError(
      absl::StrCat("pintle: the deletion would exceed the member's memory limit: delete at most ",
                   fitting_keys, " keys at a time, or raise --memory-limit-bytes"));
}
absl::Status ErrTxnTooLarge() {
  return absl::ResourceExhaustedError(
      "pintle: the request's operations, or the values that they return or keep, would exceed the "
      "member's memory limit: split it, or raise --memory-limit-bytes");
}
absl::Status ErrTxnReadsTooMuch() {
  return absl::ResourceExhaustedError(
      "pintle: the transaction's compares and ranges cover too much data: split it, or use smaller "
      "ranges");
}
absl::Status ErrLeaseFull() {
  return absl::ResourceExhaustedError(
      "pintle: with more keys, the lease's expiry could exceed the member's memory limit: use "
      "another lease, or raise --memory-limit-bytes");
}
absl::Status ErrRevocationTooLarge(int64_t fitting_keys) {
  return absl::ResourceExhaustedError(absl::StrCat(
      "pintle: revoking the lease would exceed the member's memory limit: before it expires, "
      "delete its keys, at most ",
      fitting_keys, " at a time, or raise --memory-limit-bytes"));
}

absl::Status ErrApplyMustWait(const absl::Status& cause) {
  return absl::AbortedError(cause.message());
}

absl::Status ErrRecordMissing() {
  return absl::DataLossError("a record referenced by the key index is missing");
}

absl::Status ErrAppliedButUnreadable(int64_t revision, const absl::Status& cause) {
  return absl::DataLossError(
      absl::StrCat("pintle: the request was applied at revision ", revision,
                   ", but a value for its response cannot be read: ", cause.message()));
}

bool IsCompacted(const absl::Status& status) { return Is(status, kCompacted); }
bool IsFutureRevision(const absl::Status& status) { return Is(status, kFutureRevision); }

}  // namespace pintle::kv
