// Parts: a stream of bytes that is made, and checked, piece by piece.
//
// A part is one byte kind, fixed32 length, a body, and fixed64 checksum: XXH3 over all before it,
// seeded with the checksum of the part before (0 for the first), so that it fits in one place only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pintle::kv {

// Returns the part's checksum: `before` of the next.
uint64_t AppendPart(std::string& out, char kind, std::string_view body, uint64_t before);

struct Part {
  char kind = 0;
  std::string_view body;
  size_t size = 0;  // of the whole part
  uint64_t checksum = 0;
};
// What `bytes` begin with. Nothing: not all of it is there yet. DATA_LOSS: it is no such part, or
// its body is longer than `longest`; the message says what is wrong in a few words.
absl::StatusOr<std::optional<Part>> FirstPart(std::string_view bytes, size_t longest,
                                              uint64_t before);

}  // namespace pintle::kv
