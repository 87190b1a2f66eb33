#include "base/bounded_json.h"

#include <gtest/gtest.h>

#include <string>

namespace pintle::base {
namespace {

std::string Nested(size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); }

TEST(ParseJson, RejectsWhatIsTooDeepOrInvalid) {
  EXPECT_TRUE(ParseJson(Nested(kDefaultMaxJsonDepth)).is_array());
  EXPECT_TRUE(ParseJson(Nested(kDefaultMaxJsonDepth + 1)).is_discarded());
  EXPECT_TRUE(ParseJson("{").is_discarded());
}

TEST(ParseJson, CountsNoBracketsInStrings) {
  EXPECT_TRUE(ParseJson(R"(["[[\"[[", {"a": 1}, {"b": 2}])", 2).is_array());
  EXPECT_TRUE(ParseJson(R"(["]]\\", [[]]])", 2).is_discarded());
}

}  // namespace
}  // namespace pintle::base
