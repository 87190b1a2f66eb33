#include "base/percent.h"

#include <gtest/gtest.h>

namespace pintle::base {
namespace {

TEST(PercentCoding, DecodesAndRefusesMalformed) {
  std::string out;
  EXPECT_TRUE(PercentDecode("a%2Fb+c%20d", false, out));
  EXPECT_EQ(out, "a/b+c d");
  EXPECT_TRUE(PercentDecode("a+b", true, out));
  EXPECT_EQ(out, "a b");
  for (const char* bad : {"%", "%2", "%2g", "a%"})
    EXPECT_FALSE(PercentDecode(bad, false, out)) << bad;
  EXPECT_EQ(PercentEncode("a b/~\xff"), "a%20b%2F~%FF");
}

TEST(PercentCoding, KeepsTheCharactersThatItIsGiven) {
  EXPECT_EQ(PercentEncode("/a b:c?%", kKeptInPaths), "/a%20b:c%3F%25");
}

}  // namespace
}  // namespace pintle::base
