// What a gRPC client may compress its messages with. Answers are never compressed: etcd's are not.
//
// Source: "gRPC over HTTP/2", grpc-encoding; zlib. Limit: what a message may be once it is
// inflated, so that a few bytes cannot become a great many. Threads: any. Private to net/.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pintle::net {

enum class GrpcEncoding {
  kIdentity,
  kGzip,
  kDeflate,  // gRPC's name for zlib's format
};

// Of a grpc-encoding header; empty: identity. UNIMPLEMENTED when there is none of that name.
absl::StatusOr<GrpcEncoding> GrpcEncodingOf(std::string_view name);

// RESOURCE_EXHAUSTED when more than `most_bytes` come out, INTERNAL when it is not what it claims.
absl::StatusOr<std::string> Inflate(GrpcEncoding encoding, std::string_view message,
                                    size_t most_bytes);

}  // namespace pintle::net
