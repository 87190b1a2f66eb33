#include "object/model/codec/base64.h"

#include <cstdint>
#include <string_view>

namespace pintle::model {
namespace {

// Without branches or a table, so that the compiler can check many at once.
bool IsBase64Digit(char c) {
  const auto is_among = [](int byte, char first, int count) {
    return static_cast<uint8_t>(static_cast<uint8_t>(byte - first) < count);
  };
  return (is_among(c | 0x20, 'a', 26) | is_among(c, '/', 11) | is_among(c, '+', 1)) != 0;
}

size_t CountLeadingDigits(std::string_view text) {
  constexpr size_t kBlock = 64;
  size_t count = 0;
  for (; text.size() - count >= kBlock; count += kBlock) {
    uint8_t digits = 0;
    for (size_t i = 0; i < kBlock; ++i) digits += IsBase64Digit(text[count + i]) ? 1 : 0;
    if (digits != kBlock) break;
  }
  while (count < text.size() && IsBase64Digit(text[count])) ++count;
  return count;
}

}  // namespace

absl::Status CanonicalBase64(std::string& text) {
  // Usually all but the padding. It stays where it is.
  const size_t digits = CountLeadingDigits(text);
  std::string rest;
  size_t padding = 0;
  for (size_t i = digits; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\r' || c == '\n') continue;
    const bool fits = c == '=' ? (digits + rest.size()) % 4 >= 2 && ++padding <= 2
                               : padding == 0 && IsBase64Digit(c);
    if (!fits) {
      return absl::InvalidArgumentError("illegal base64 data at input byte " + std::to_string(i));
    }
    rest.push_back(c);
  }
  if ((digits + rest.size()) % 4 != 0) {
    return absl::InvalidArgumentError("illegal base64 data at input byte " +
                                      std::to_string(text.size()));
  }
  text.replace(digits, text.size(), rest);
  return absl::OkStatus();
}

}  // namespace pintle::model
