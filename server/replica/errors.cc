#include "server/replica/errors.h"

namespace pintle::server::replica {

absl::Status ErrTimeout() { return absl::UnavailableError("etcdserver: request timed out"); }
absl::Status ErrTimeoutDueToLeaderFail() {
  return absl::UnavailableError(
      "etcdserver: request timed out, possibly due to previous leader failure");
}
absl::Status ErrTimeoutDueToConnectionLost() {
  return absl::UnavailableError("etcdserver: request timed out, possibly due to connection lost");
}
absl::Status ErrLeaderChanged() { return absl::UnavailableError("etcdserver: leader changed"); }
absl::Status ErrNoLeader() { return absl::UnavailableError("etcdserver: no leader"); }
absl::Status ErrNotLeader() { return absl::FailedPreconditionError("etcdserver: not leader"); }
absl::Status ErrBadLeaderTransferee() {
  return absl::FailedPreconditionError("etcdserver: bad leader transferee");
}
absl::Status ErrStopped() { return absl::UnavailableError("etcdserver: server stopped"); }
absl::Status ErrUnhealthy() { return absl::UnavailableError("etcdserver: unhealthy cluster"); }
absl::Status ErrStoreUnderRepair() {
  return absl::UnavailableError(
      "pintle: this member's store is being repaired, try another member");
}
absl::Status ErrCatchingUp() {
  return absl::UnavailableError("pintle: this member is catching up, use another member");
}
absl::Status ErrDiskFull() {
  return absl::UnavailableError("pintle: no space left on this member's disk, use another member");
}
absl::Status ErrRetryElsewhere() {
  return absl::UnavailableError("there is no connection available");
}
absl::Status ErrInvalidConfChange() {
  return absl::FailedPreconditionError("etcdserver: invalid membership change");
}
absl::Status ErrMemberIdExists() {
  return absl::FailedPreconditionError("etcdserver: member ID already exist");
}
absl::Status ErrPeerUrlsExist() {
  return absl::FailedPreconditionError("etcdserver: Peer URLs already exists");
}
absl::Status ErrBadMemberUrls() {
  return absl::InvalidArgumentError("etcdserver: given member URLs are invalid");
}
absl::Status ErrMemberNotFound() { return absl::NotFoundError("etcdserver: member not found"); }
absl::Status ErrMemberNotLearner() {
  return absl::FailedPreconditionError("etcdserver: can only promote a learner member");
}
absl::Status ErrLearnerNotReady() {
  return absl::FailedPreconditionError(
      "etcdserver: can only promote a learner member which is in sync with leader");
}
absl::Status ErrTooManyLearners() {
  return absl::FailedPreconditionError("etcdserver: too many learner members in cluster");
}
absl::Status ErrNotEnoughStarted() {
  return absl::UnknownError(
      "etcdserver: re-configuration failed due to not enough started members");
}
absl::Status ErrTooManyRequests() { return absl::UnknownError("etcdserver: too many requests"); }
absl::Status ErrRequestTooLarge() {
  return absl::InvalidArgumentError("etcdserver: request is too large");
}
absl::Status ErrCannotCommit() { return absl::UnavailableError("the member cannot commit writes"); }

}  // namespace pintle::server::replica
