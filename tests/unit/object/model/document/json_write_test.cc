// AppendJson writes what nlohmann's dump() writes.
#include "object/model/document/json_write.h"

#include <gtest/gtest.h>

#include <limits>
#include <random>
#include <string>

#include "object/model/document/json.h"

namespace pintle::model {
namespace {

std::string Expected(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

TEST(JsonWriteTest, EveryByteAtEveryPlace) {
  for (size_t size = 1; size <= 17; ++size) {
    for (size_t at = 0; at < size; ++at) {
      for (int byte = 0; byte < 256; ++byte) {
        std::string text(size, 'a');
        text[at] = static_cast<char>(byte);
        ASSERT_EQ(Dump(text), Expected(text)) << size << " " << at << " " << byte;
      }
    }
  }
}

TEST(JsonWriteTest, WholeAndBrokenCharacters) {
  constexpr const char* kPieces[] = {"a",    "\"",   "\x01",     "ü",        "☃",           "😀",
                                     "\xc3", "\xbc", "\xe2\x98", "\xc0\x80", "\xed\xa0\x80"};
  std::mt19937 random(1);
  for (int round = 0; round < 20000; ++round) {
    std::string text;
    for (size_t left = random() % 6; left > 0; --left)
      text += kPieces[random() % std::size(kPieces)];
    ASSERT_EQ(Dump(text), Expected(text));
  }
}

TEST(JsonWriteTest, EveryTypeOfValue) {
  using Limits = std::numeric_limits<int64_t>;
  for (const Json& value :
       {Json(), Json(true), Json(false), Json(0), Json(-1), Json(Limits::min()),
        Json(Limits::max()), Json(std::numeric_limits<uint64_t>::max()), Json(0.1), Json(1e300),
        Json(2.0), Json(std::numeric_limits<double>::infinity()), Json(""), Json("grüße ☃ \"\\\n"),
        Json::object(), Json::array(), Json::array({1}),
        Json::array({Json::array(), Json::object()}),
        Json(
            {{"b", 1}, {"a", {{"\"", Json()}, {"", "x"}}}, {"c", Json::array({"x", 2, false})}})}) {
    EXPECT_EQ(Dump(value), Expected(value));
  }
}

}  // namespace
}  // namespace pintle::model
