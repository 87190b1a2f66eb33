#include "server/kube/meta/member_error.h"

#include <string>
#include <utility>

#include "kv/errors.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kMissingKeyPrefix = "unable to transform key ";

}  // namespace

absl::Status MissingKeyStatus(std::string_view store_key, std::string_view why, bool is_pending) {
  return {is_pending ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition,
          StrCat(kMissingKeyPrefix, Quoted(store_key), ": ", why)};
}

StatusError FromMember(const absl::Status& status, bool was_write) {
  if (kv::IsCompacted(status))
    return Expired("The resourceVersion for the provided list is too old.");
  const std::string message(status.message());
  if (message.starts_with(kMissingKeyPrefix)) {
    StatusError error = InternalError(message);
    error.lacks_key = true;
    error.awaits_key = absl::IsUnavailable(status);
    return error;
  }
  const auto says = [&](std::string_view text) { return message.find(text) != std::string::npos; };
  if (says("too many requests")) return TooManyRequests(message);
  if (says("request is too large"))
    return StatusError{413, "RequestEntityTooLarge", "Request entity too large: limit is 1.5 MiB"};
  if (says("database space exceeded")) return StatusError{507, "InsufficientStorage", message};
  if (says("no leader") || says("not ready") || says("use another member") ||
      says("no connection available")) {
    StatusError error = ServiceUnavailable(message);
    error.retry_after_seconds = 1;
    return error;
  }
  if (says("timed out") || says("leader changed") || says("server stopped") ||
      status.code() == absl::StatusCode::kUnavailable ||
      status.code() == absl::StatusCode::kDeadlineExceeded) {
    StatusError error{504, "Timeout", StrCat("Timeout: ", message)};
    if (!was_write) error.retry_after_seconds = 1;
    return error;
  }
  StatusError error = InternalError(message);
  error.lacks_key = absl::IsDataLoss(status);
  // A full lease is replaced like an expired one, or a burst of Events would fail for a minute.
  error.lease_gone = says("requested lease not found") || says("the lease's expiry could exceed");
  return error;
}

}  // namespace pintle::server::kube
