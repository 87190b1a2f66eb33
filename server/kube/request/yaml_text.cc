#include "server/kube/request/yaml_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "absl/strings/escaping.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kYamlTags = "tag:yaml.org,2002:";
constexpr uint32_t kNoCodePoint = 0xFFFFFFFF;

// Takes one code point off the front of UTF-8 text.
uint32_t TakeCodePoint(std::string_view& text) {
  const auto lead = static_cast<uint8_t>(text[0]);
  const size_t length = lead < 0x80 ? 1 : lead < 0xC2 ? 0 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  if (length == 0 || lead > 0xF4 || text.size() < length) return kNoCodePoint;
  uint32_t code = length == 1 ? lead : lead & (0xFFU >> (length + 1));
  for (size_t i = 1; i < length; ++i) {
    const auto next = static_cast<uint8_t>(text[i]);
    if ((next & 0xC0) != 0x80) return kNoCodePoint;
    code = code << 6 | (next & 0x3F);
  }
  static constexpr std::array<uint32_t, 5> kLeast = {0, 0, 0x80, 0x800, 0x10000};
  if (code < kLeast[length] || code > 0x10FFFF || (code >= 0xD800 && code < 0xE000))
    return kNoCodePoint;
  text.remove_prefix(length);
  return code;
}

void AppendUtf8(uint32_t code, std::string& out) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  const int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  static constexpr std::array<uint8_t, 4> kLeads = {0, 0xC0, 0xE0, 0xF0};
  out += static_cast<char>(kLeads[static_cast<size_t>(more)] | code >> (6 * more));
  for (int i = more - 1; i >= 0; --i) out += static_cast<char>(0x80 | (code >> (6 * i) & 0x3F));
}

Result<std::string> FromUtf16(std::string_view text, bool big_endian) {
  if (text.size() % 2 != 0) return YamlError("incomplete UTF-16 character");
  const auto unit = [&](size_t at) {
    const auto first = static_cast<uint8_t>(text[at]);
    const auto second = static_cast<uint8_t>(text[at + 1]);
    return static_cast<uint32_t>(big_endian ? first << 8 | second : second << 8 | first);
  };
  std::string out;
  for (size_t i = 0; i < text.size(); i += 2) {
    uint32_t code = unit(i);
    if (code >= 0xDC00 && code < 0xE000) return YamlError("unexpected low surrogate area");
    if (code >= 0xD800 && code < 0xDC00) {
      i += 2;
      if (i >= text.size()) return YamlError("incomplete UTF-16 surrogate pair");
      const uint32_t low = unit(i);
      if (low < 0xDC00 || low >= 0xE000) return YamlError("expected low surrogate area");
      code = 0x10000 + ((code - 0xD800) << 10 | (low - 0xDC00));
    }
    AppendUtf8(code, out);
  }
  return out;
}

bool IsYamlCharacter(uint32_t code) {
  if (code < 0x20) return code == '\t' || code == '\n' || code == '\r';
  return code != 0x7F && (code < 0x80 || code == 0x85 || code >= 0xA0) && code != 0xFFFE &&
         code != 0xFFFF;
}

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
bool ReadYamlInteger(std::string_view text, Json& number) {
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

size_t SkipDigits(std::string_view text, size_t at) {
  while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
  return at;
}

// [-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?
bool LooksLikeFloat(std::string_view text) {
  size_t at = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
  const size_t whole = SkipDigits(text, at);
  const bool has_whole = whole > at;
  at = whole;
  if (at < text.size() && text[at] == '.') {
    const size_t part = SkipDigits(text, at + 1);
    if (!has_whole && part == at + 1) return false;
    at = part;
  } else if (!has_whole) {
    return false;
  }
  if (at == text.size()) return true;
  if ((text[at] | 0x20) != 'e') return false;
  ++at;
  if (at < text.size() && (text[at] == '-' || text[at] == '+')) ++at;
  return at < text.size() && SkipDigits(text, at) == text.size();
}

// On its way through JSON a whole number loses its point.
Json WithoutPoint(double number) {
  constexpr double kMostExact = 9.2e18;
  if (std::trunc(number) == number && std::abs(number) < kMostExact)
    return static_cast<int64_t>(number);
  return number;
}

bool ReadYamlNumber(std::string_view text, Json& number) {
  if (text.empty() ||
      (text[0] != '-' && text[0] != '+' && text[0] != '.' && (text[0] < '0' || text[0] > '9')))
    return false;
  std::string plain(text);
  plain.erase(std::remove(plain.begin(), plain.end(), '_'), plain.end());
  if (plain.empty()) return false;
  if (ReadYamlInteger(plain, number)) return true;
  double value = 0;
  if (!LooksLikeFloat(plain) || !ParseNumber(plain, value) || !std::isfinite(value)) return false;
  number = WithoutPoint(value);
  return true;
}

bool IsNotFinite(std::string_view text) {
  const std::string lower = Lower(text);
  return lower == ".nan" || lower == ".inf" || lower == "+.inf" || lower == "-.inf";
}

}  // namespace

StatusError YamlError(std::string_view why) {
  return BadRequest(StrCat("error converting YAML to JSON: yaml: ", why));
}

std::string WithWholeCharacters(const std::string& text) {
  std::string whole;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view before = rest;
    if (TakeCodePoint(rest) == kNoCodePoint) {
      whole += '\xC2';
      rest.remove_prefix(1);
    }
    whole += before.substr(0, before.size() - rest.size());
  }
  return whole;
}

Result<std::string> YamlAsUtf8(std::string_view text) {
  using std::string_view_literals::operator""sv;
  if (text.starts_with("\xFF\xFE\0\0"sv) || text.starts_with("\0\0\xFE\xFF"sv))
    return YamlError("UTF-32 is not supported; use UTF-8 or UTF-16");
  std::string out;
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
    KUBE_ASSIGN_OR_RETURN(out, FromUtf16(text.substr(2), text[0] == '\xFE'));
  } else {
    out = text.substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  }
  int64_t line = 1;
  for (std::string_view rest = out; !rest.empty();) {
    const uint32_t code = TakeCodePoint(rest);
    if (code == kNoCodePoint)
      return YamlError(StrCat("line ", line, ": invalid UTF-8: check the encoding"));
    if (!IsYamlCharacter(code))
      return YamlError(StrCat("line ", line, ": control characters are not allowed"));
    if (code == '\n' || (code == '\r' && !rest.starts_with('\n'))) ++line;
  }
  return out;
}

Json PlainYamlScalar(const std::string& text) {
  if (IsAmongWords(text, kNullWords)) return nullptr;
  if (IsAmongWords(text, kTrueWords)) return true;
  if (IsAmongWords(text, kFalseWords)) return false;
  Json number;
  return ReadYamlNumber(text, number) ? number : Json(text);
}

Result<Json> YamlScalar(const std::string& tag, const std::string& text) {
  const bool plain = tag == "?" || tag.empty();
  if (!plain && !tag.starts_with(kYamlTags)) return Json(text);
  const std::string_view type =
      plain ? std::string_view() : std::string_view(tag).substr(kYamlTags.size());
  if (type == "str" || type == "timestamp") return Json(text);
  if (type == "binary") {
    std::string packed = text;
    std::erase_if(packed, [](char c) { return c == '\n' || c == ' '; });
    std::string bytes;
    if (packed.size() % 4 != 0 || !absl::Base64Unescape(packed, &bytes))
      return YamlError("!!binary value contains invalid base64 data");
    KUBE_ASSIGN_OR_RETURN(bytes, YamlAsUtf8(bytes));
    return Json(std::move(bytes));
  }
  if (IsNotFinite(text) && (plain || type == "float"))
    return BadRequest(StrCat("error converting YAML to JSON: json: unsupported value: ", text));
  Json value = PlainYamlScalar(text);
  const bool fits = plain || (type == "int" && value.is_number_integer()) ||
                    (type == "float" && value.is_number()) ||
                    (type == "bool" && value.is_boolean()) || (type == "null" && value.is_null());
  const bool known = plain || type == "int" || type == "float" || type == "bool" || type == "null";
  if (!known) return Json(text);
  if (!fits) return YamlError(StrCat("cannot decode !!str `", text, "` as a !!", type));
  return value;
}

}  // namespace pintle::server::kube
