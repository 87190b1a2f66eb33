#include "object/yaml_scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <string>

#include "object/text.h"

namespace pintle::inline object {
namespace {

template <size_t N>
bool IsAmongWords(std::string_view text, const std::array<std::string_view, N>& words) {
  return std::find(words.begin(), words.end(), text) != words.end();
}

constexpr std::array<std::string_view, 5> kNullWords = {"", "~", "null", "Null", "NULL"};
constexpr std::array<std::string_view, 11> kTrueWords = {
    "y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"};
constexpr std::array<std::string_view, 11> kFalseWords = {
    "n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"};

// As Go's ParseInt reads it with base 0: a prefix says the base, and a leading 0 is octal's.
bool ReadYamlInteger(std::string_view text, YamlScalar& number) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.size() > 1 && text[0] == '0') {
    const char mark = static_cast<char>(text[1] | 0x20);
    base = mark == 'x' ? 16 : mark == 'b' ? 2 : 8;
    text.remove_prefix(mark == 'x' || mark == 'b' || mark == 'o' ? 2 : 1);
  }
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || end != text.data() + text.size()) return false;
  constexpr uint64_t kMost = std::numeric_limits<int64_t>::max();
  if (negative) {
    if (value > kMost + 1) return false;
    number = static_cast<int64_t>(-value);
  } else if (value <= kMost) {
    number = static_cast<int64_t>(value);
  } else {
    number = value;
  }
  return true;
}

// On its way through JSON a whole number loses its point.
YamlScalar WithoutPoint(double number) {
  constexpr double kMostExact = 9.2e18;
  if (std::trunc(number) == number && std::abs(number) < kMostExact)
    return static_cast<int64_t>(number);
  return number;
}

bool ReadYamlNumber(std::string_view text, YamlScalar& number) {
  if (text.empty() ||
      (text[0] != '-' && text[0] != '+' && text[0] != '.' && (text[0] < '0' || text[0] > '9')))
    return false;
  std::string plain(text);
  plain.erase(std::remove(plain.begin(), plain.end(), '_'), plain.end());
  if (plain.empty()) return false;
  if (ReadYamlInteger(plain, number)) return true;
  double value = 0;
  if (!ParseNumber(plain, value) || !std::isfinite(value)) return false;
  number = WithoutPoint(value);
  return true;
}

}  // namespace

YamlScalar PlainYamlScalar(std::string_view text) {
  if (IsAmongWords(text, kNullWords)) return nullptr;
  if (IsAmongWords(text, kTrueWords)) return true;
  if (IsAmongWords(text, kFalseWords)) return false;
  YamlScalar number;
  return ReadYamlNumber(text, number) ? number : YamlScalar(text);
}

}  // namespace pintle::inline object
