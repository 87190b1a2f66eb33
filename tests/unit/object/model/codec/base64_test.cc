#include "object/model/codec/base64.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "object/model/codec/wire_text.h"

namespace pintle::model {
namespace {

std::string DecodedInPlace(std::string text) {
  text.resize(
      static_cast<size_t>(DecodeBase64(text.data(), text.data() + text.size()) - text.data()));
  return text;
}

TEST(Base64, AgreesWithAbseilAndDropsLineBreaks) {
  std::mt19937 random(1);
  for (std::string bytes; bytes.size() < 200; bytes += static_cast<char>(random())) {
    const std::string canonical = absl::Base64Escape(bytes);
    EXPECT_EQ(DecodedInPlace(canonical), bytes);
    std::string text = canonical;
    for (const char end : {'\r', '\n'}) text.insert(random() % (text.size() + 1), 1, end);
    EXPECT_TRUE(CanonicalBase64(text).ok());
    EXPECT_EQ(text, canonical);
  }
}

TEST(Base64, ChecksEveryByteOfALongText) {
  for (const size_t at : {0, 63, 64, 127, 129}) {
    for (int byte = 0; byte < 256; ++byte) {
      std::string text(132, 'A');
      text[at] = static_cast<char>(byte);
      const bool is_digit = absl::ascii_isalnum(text[at]) || byte == '+' || byte == '/';
      ASSERT_EQ(CanonicalBase64(text).ok(), is_digit) << at << " " << byte;
    }
  }
}

TEST(Base64, NamesTheFirstWrongByte) {
  for (const auto& [wrong, at] :
       {std::pair("QUJD!AAA", 4), std::pair("Q===", 1), std::pair("QQ=A", 3),
        std::pair("QQ==QQ==", 4), std::pair("QUJDQ", 5)}) {
    std::string text = wrong;
    EXPECT_EQ(CanonicalBase64(text).message(),
              "illegal base64 data at input byte " + std::to_string(at));
    EXPECT_EQ(text, wrong);
    EXPECT_EQ(DecodedInPlace(text), "") << wrong;
  }
}

}  // namespace
}  // namespace pintle::model
