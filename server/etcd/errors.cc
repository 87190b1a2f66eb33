#include "server/etcd/errors.h"

#include <charconv>
#include <string>
#include <system_error>

namespace pintle::server::etcd {
namespace {

// "3.6.4", "3.7.0-alpha.0"
bool IsFrom36On(std::string_view version) {
  int major = 0;
  int minor = 0;
  const char* end = version.data() + version.size();
  const auto [dot, error] = std::from_chars(version.data(), end, major);
  if (error != std::errc() || dot == end || *dot != '.') return false;
  if (std::from_chars(dot + 1, end, minor).ec != std::errc()) return false;
  return major > 3 || (major == 3 && minor >= 6);
}

}  // namespace

absl::Status ErrInvalidClientApiVersion() {
  return absl::InvalidArgumentError("etcdserver: invalid client api version");
}

absl::Status ErrNotAMessage() {
  return absl::InternalError("grpc: error unmarshalling request: not a message of this type");
}

absl::Status ErrNotForLearners(std::string_view client_api_version) {
  constexpr const char* kText = "etcdserver: rpc not supported for learner";
  return IsFrom36On(client_api_version) ? absl::FailedPreconditionError(kText)
                                        : absl::UnavailableError(kText);
}

absl::Status ErrMessageTooLarge(uint64_t bytes, size_t most_bytes) {
  return absl::ResourceExhaustedError("grpc: received message larger than max (" +
                                      std::to_string(bytes) + " vs. " + std::to_string(most_bytes) +
                                      ")");
}

std::string GoErrorText(const absl::Status& status) {
  std::string_view code = "Unknown";
  if (absl::IsInvalidArgument(status)) code = "InvalidArgument";
  if (absl::IsPermissionDenied(status)) code = "PermissionDenied";
  if (absl::IsUnauthenticated(status)) code = "Unauthenticated";
  const auto text = status.message();
  return "rpc error: code = " + std::string(code) + " desc = " + std::string(text);
}

absl::Status ErrRangeStreamSort() {
  return absl::UnimplementedError("RangeStream does not support custom sort orders");
}

absl::Status ErrRangeStreamFilter() {
  return absl::UnimplementedError("RangeStream does not support revision filters");
}

absl::Status ErrWrongDowngradeFormat() {
  return absl::InvalidArgumentError("etcdserver: wrong downgrade target version format");
}

absl::Status ErrInvalidDowngradeTarget() {
  return absl::InvalidArgumentError("etcdserver: invalid downgrade target version");
}

absl::Status ErrDowngradeInProcess() {
  return absl::FailedPreconditionError("etcdserver: cluster has a downgrade job in progress");
}

absl::Status ErrUnknownMethod() { return absl::UnknownError("etcdserver: unknown method"); }

absl::Status ErrRevisionInterrupted() {
  return absl::UnavailableError(
      "pintle: a large revision was compacted or became unreadable while it was being sent");
}

absl::Status ErrRevisionNeedsFragments() {
  return absl::ResourceExhaustedError(
      "pintle: the events of one revision exceed 2 GiB; watch with fragments");
}

absl::Status ErrAwaitsAuthentication() {
  return absl::UnavailableError(
      "pintle: a certificate is required until authentication is enabled");
}
absl::Status ErrCannotCatchUp() {
  return absl::UnavailableError(
      "pintle: too many watches are catching up, or the member is stopping");
}

absl::Status ErrUnknownEnumValue(std::string_view what, int number) {
  return absl::InvalidArgumentError("pintle: unknown " + std::string(what) + " " +
                                    std::to_string(number));
}

}  // namespace pintle::server::etcd
