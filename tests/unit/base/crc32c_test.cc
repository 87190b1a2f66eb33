#include "base/crc32c.h"

#include <gtest/gtest.h>

#include <string>

namespace pintle::base {
namespace {

TEST(Crc32c, EqualsTheBitwiseDefinitionAtEveryLength) {
  std::string bytes;
  for (uint32_t expected = ~0U; bytes.size() < 2500;) {
    ASSERT_EQ(Crc32c(bytes), ~expected) << bytes.size();
    bytes.push_back(static_cast<char>(bytes.size() * 37 + bytes.size() / 256));
    expected ^= static_cast<uint8_t>(bytes.back());
    for (int bit = 0; bit < 8; ++bit) expected = (expected >> 1) ^ ((expected & 1) * 0x82f63b78);
  }
}

}  // namespace
}  // namespace pintle::base
