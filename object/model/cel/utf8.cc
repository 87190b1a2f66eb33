#include "object/model/cel/utf8.h"

#include <algorithm>

namespace pintle::model::cel {
namespace {

bool StartsCodePoint(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) != 0x80; }

}  // namespace

size_t CountCodePoints(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, StartsCodePoint));
}

size_t OffsetOfCodePoint(std::string_view text, size_t index) {
  for (size_t offset = 0; offset < text.size(); ++offset) {
    if (StartsCodePoint(text[offset]) && index-- == 0) return offset;
  }
  return text.size();
}

uint32_t DecodeCodePoint(std::string_view sequence) {
  const auto first = static_cast<unsigned char>(sequence[0]);
  uint32_t code =
      sequence.size() == 1 ? first : first & (0x7fU >> std::min<size_t>(sequence.size(), 4));
  for (const char byte : sequence.substr(1))
    code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  return code;
}

// A sequence is valid if encoding its number gives the same bytes.
bool IsValidUtf8(std::string_view text) {
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text[0]);
    const size_t length = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const std::string_view sequence = text.substr(0, length);
    std::string encoded;
    if (!AppendCodePoint(DecodeCodePoint(sequence), encoded) || encoded != sequence) return false;
    text.remove_prefix(sequence.size());
  }
  return true;
}

bool AppendCodePoint(uint32_t code, std::string& out) {
  if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return false;
  const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>(more == 0 ? code : (0xff80U >> more) | code >> (6 * more));
  for (int i = more - 1; i >= 0; --i) out += static_cast<char>(0x80 | (code >> (6 * i) & 0x3f));
  return true;
}

}  // namespace pintle::model::cel
