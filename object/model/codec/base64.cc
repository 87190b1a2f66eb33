#include "object/model/codec/base64.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace pintle::model {
namespace {

constexpr std::array<bool, 256> kIsBase64Digit = [] {
  std::array<bool, 256> is_digit{};
  for (const char c :
       std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"))
    is_digit[static_cast<uint8_t>(c)] = true;
  return is_digit;
}();

}  // namespace

absl::Status CanonicalBase64(std::string& text) {
  const auto is_digit = [](char c) { return kIsBase64Digit[static_cast<uint8_t>(c)]; };
  // Usually all but the padding. It stays where it is.
  const auto digits = static_cast<size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
  std::string rest;
  size_t padding = 0;
  for (size_t i = digits; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\r' || c == '\n') continue;
    const bool fits =
        c == '=' ? (digits + rest.size()) % 4 >= 2 && ++padding <= 2 : padding == 0 && is_digit(c);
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
