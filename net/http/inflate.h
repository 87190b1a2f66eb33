// Inflate: decompresses what gzip or zlib has compressed. Private to net/.
//
// A few bytes can become a great many, so the caller gets the output in pieces, and sets the limit.
// Source: RFC 1950, RFC 1952. Threads: any.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace pintle::net {

enum class Compression { kGzip, kZlib };

// Stops at the first error of `keep`, and returns it. DATA_LOSS: the input is not what it claims.
absl::Status InflateInPieces(Compression compression, std::string_view compressed,
                             absl::FunctionRef<absl::Status(std::string_view piece)> keep);

}  // namespace pintle::net
