// ByteSource: a file or an object that may not fit in memory, and is read in ranges. Blocks; one
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace pintle::server::archive {

struct ByteSource {
  uint64_t size = 0;
  // Returns exactly that range, which lies within `size`.
  std::function<absl::StatusOr<std::string>(uint64_t offset, size_t bytes)> read;
};

// Takes the bytes of such a file, in order.
using WriteBytes = absl::FunctionRef<absl::Status(uint64_t offset, std::string_view bytes)>;
using ProduceBytes = absl::FunctionRef<absl::Status(WriteBytes)>;

}  // namespace pintle::server::archive
