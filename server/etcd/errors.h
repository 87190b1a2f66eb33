// The errors of the etcd face that neither the store (kv/errors.h) nor the replica
// (server/replica/errors.h) gives. Code and text are those that etcd's clients match on
// (their api/v3rpc/rpctypes/error.go).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace pintle::server::etcd {

absl::Status ErrInvalidClientApiVersion();  // INVALID_ARGUMENT  etcdserver: invalid client api
                                            // version
absl::Status ErrNotAMessage();              // INTERNAL          grpc: error unmarshalling request
// RESOURCE_EXHAUSTED  grpc: received message larger than max (… vs. …)
absl::Status ErrMessageTooLarge(uint64_t bytes, size_t most_bytes);
// etcdserver: rpc not supported for learner. FAILED_PRECONDITION to clients of 3.6 and later,
// UNAVAILABLE to older ones and to those that do not say their version: with that code their
// library asks the next endpoint, and with the other it does not.
absl::Status ErrNotForLearners(std::string_view client_api_version);
absl::Status ErrRangeStreamSort();       // UNIMPLEMENTED  RangeStream does not support custom …
absl::Status ErrRangeStreamFilter();     // UNIMPLEMENTED  RangeStream does not support revision …
absl::Status ErrWrongDowngradeFormat();  // INVALID_ARGUMENT  …: wrong downgrade target version …
absl::Status ErrInvalidDowngradeTarget();  // INVALID_ARGUMENT  …: invalid downgrade target version
absl::Status ErrDowngradeInProcess();  // FAILED_PRECONDITION  …: cluster has a downgrade job …
absl::Status ErrUnknownMethod();       // UNKNOWN  etcdserver: unknown method
absl::Status ErrAwaitsAuthentication();  // UNAVAILABLE  pintle: a certificate is required until …
absl::Status ErrCannotCatchUp();        // UNAVAILABLE  pintle: too many watches are catching up …
absl::Status ErrRevisionInterrupted();  // UNAVAILABLE  pintle: a large revision was compacted …
absl::Status ErrRevisionNeedsFragments();  // RESOURCE_EXHAUSTED  pintle: the events of one …
// INVALID_ARGUMENT  pintle: unknown alarm action 7
absl::Status ErrUnknownEnumValue(std::string_view what, int number);

// The status as Go's error text, which is what etcd gives as the reason of a refused watch.
std::string GoErrorText(const absl::Status& status);

// Reasons of a refused or ended watch: WatchResponse.cancel_reason.
inline constexpr std::string_view kReasonDuplicateWatchId =
    "mvcc: duplicate watch ID provided on the WatchStream";
inline constexpr std::string_view kReasonEmptyRange = "mvcc: watcher range is empty";
inline constexpr std::string_view kReasonUnknownFilter = "pintle: unknown watch filter";
inline constexpr std::string_view kReasonTooManyWatches = "pintle: too many watches on one stream";
inline constexpr std::string_view kReasonNoWatchMemory =
    "pintle: the watches of this client exceed its share of memory";

}  // namespace pintle::server::etcd
