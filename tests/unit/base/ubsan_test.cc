// cmake/ubsan_ignorelist.txt exempts tests from UBSan's pointer checks. The product's inline code
// must keep them, also where only a test instantiates it.
#include <cstdint>

#include "base/strong_int.h"
#include "gtest/gtest.h"

namespace pintle::base {
namespace {

TEST(UbsanDeathTest, ChecksPointersInInlineProductCode) {
#ifndef PINTLE_SANITIZED
  GTEST_SKIP() << "needs the preset asan";
#endif
  using Number = StrongInt<struct UbsanTag, uint64_t>;
  alignas(Number) const char bytes[2 * sizeof(Number)] = {};
  const Number* volatile misaligned = reinterpret_cast<const Number*>(bytes + 1);
  EXPECT_DEATH(misaligned->value(), "strong_int.h.*misaligned address");
}

}  // namespace
}  // namespace pintle::base
