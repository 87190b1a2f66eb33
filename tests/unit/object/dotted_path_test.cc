#include "object/dotted_path.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace pintle {
namespace {

TEST(Path, SplitsAtDots) {
  const Json value = Json::parse(R"({"a":{"b":"nested"},"a.b":"flat"})");
  EXPECT_EQ(At(value, "a.b"), "nested");
}

TEST(Path, ReadsAnotherTypeAsAbsent) {
  const Json value = Json::parse(R"({"text":"x","list":[1]})");
  EXPECT_TRUE(At(value, "text.more").is_null());
  EXPECT_TRUE(At(value, "list.0").is_null());
  EXPECT_EQ(Int(value, "text", 7), 7);
  EXPECT_EQ(Str(value, "list"), "");
  EXPECT_EQ(Array(value, "text"), Json::array());
}

}  // namespace

}  // namespace pintle
