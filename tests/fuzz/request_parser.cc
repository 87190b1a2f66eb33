// Any bytes as a KV request (the first says which): the store's parser and Protobuf must accept the
// same, and find the same fields. Members of different versions apply one log with either.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "tests/unit/kv/request_oracle.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto parsed = pintle::kv::testing::ParseBothWays(data[0], bytes);
  PINTLE_CHECK(parsed.ours == parsed.protobufs, "the parsers disagree");
  return 0;
}
