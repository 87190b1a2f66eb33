#include "object/model/document/json_repair.h"

#include <simdjson.h>

#include <charconv>
#include <cstdint>

namespace pintle::model {
namespace {

constexpr size_t kUnicodeEscapeBytes = 6;
constexpr uint32_t kHighSurrogates = 0xD800, kLowSurrogates = 0xDC00;

// Whether `text` begins with the escape of a surrogate of that block.
bool StartsWithSurrogate(std::string_view text, uint32_t block) {
  if (text.size() < kUnicodeEscapeBytes || !text.starts_with("\\u")) return false;
  uint32_t unit = 0;
  std::from_chars(text.data() + 2, text.data() + kUnicodeEscapeBytes, unit, 16);
  return (unit & 0xFC00) == block;
}

struct JsonCharacter {
  size_t bytes = 1;
  bool is_valid = true;
};

JsonCharacter FirstCharacter(std::string_view text) {
  if (text.starts_with("\\\\")) return {.bytes = 2};
  if (StartsWithSurrogate(text, kLowSurrogates)) return {kUnicodeEscapeBytes, false};
  if (StartsWithSurrogate(text, kHighSurrogates)) {
    const bool is_paired = StartsWithSurrogate(text.substr(kUnicodeEscapeBytes), kLowSurrogates);
    return {kUnicodeEscapeBytes * (is_paired ? 2 : 1), is_paired};
  }
  const auto lead = static_cast<uint8_t>(text[0]);
  if (lead < 0x80) return {};
  const size_t bytes = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  if (text.size() >= bytes && simdjson::validate_utf8(text.data(), bytes)) return {.bytes = bytes};
  return {.is_valid = false};
}

}  // namespace

std::optional<std::string> ReplaceInvalidCharacters(std::string_view text) {
  std::string repaired;
  size_t copied = 0;
  for (size_t at = 0; at < text.size();) {
    const JsonCharacter character = FirstCharacter(text.substr(at));
    if (!character.is_valid) {
      repaired.append(text.substr(copied, at - copied)).append("\xEF\xBF\xBD");
      copied = at + character.bytes;
    }
    at += character.bytes;
  }
  if (copied == 0) return std::nullopt;
  return repaired.append(text.substr(copied));
}

}  // namespace pintle::model
