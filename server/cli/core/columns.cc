#include "server/cli/core/columns.h"

#include <algorithm>
#include <clocale>
#include <cwchar>
#include <vector>

namespace pintle::server::cli {
namespace {

// A character, with the combining ones that follow it.
struct Glyph {
  size_t bytes = 0;
  size_t columns = 0;
};

// On a system without the locale C.UTF-8, every character counts as one column.
Glyph FirstCharacter(std::string_view text) {
  std::mbstate_t state{};
  wchar_t character = 0;
  const size_t bytes = std::mbrtowc(&character, text.data(), text.size(), &state);
  if (bytes == 0 || bytes > text.size()) {
    const bool continues = (static_cast<unsigned char>(text.front()) & 0xc0U) == 0x80U;
    return {1, continues ? 0U : 1U};
  }
  const int columns = wcwidth(character);
  return {bytes, columns < 0 ? 1 : static_cast<size_t>(columns)};
}

std::vector<Glyph> GlyphsOf(std::string_view text) {
  // The text is UTF-8 whatever the user's locale is, and the process must keep its own.
  static auto* const utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  auto* const previous = uselocale(utf8);
  std::vector<Glyph> glyphs;
  while (!text.empty()) {
    const Glyph next = FirstCharacter(text);
    if (next.columns > 0 || glyphs.empty()) {
      glyphs.push_back(next);
    } else {
      glyphs.back().bytes += next.bytes;
    }
    text.remove_prefix(next.bytes);
  }
  uselocale(previous);
  return glyphs;
}

size_t BytesThatFit(const std::vector<Glyph>& glyphs, size_t columns) {
  size_t bytes = 0;
  for (const Glyph& glyph : glyphs) {
    if (glyph.columns > columns) break;
    columns -= glyph.columns;
    bytes += glyph.bytes;
  }
  return bytes;
}

}  // namespace

size_t ColumnsOf(std::string_view text) {
  size_t columns = 0;
  for (const Glyph& glyph : GlyphsOf(text)) columns += glyph.columns;
  return columns;
}

std::string_view FirstColumns(std::string_view text, size_t columns) {
  return text.substr(0, BytesThatFit(GlyphsOf(text), columns));
}

std::string_view LastColumns(std::string_view text, size_t columns) {
  std::vector<Glyph> glyphs = GlyphsOf(text);
  std::ranges::reverse(glyphs);
  return text.substr(text.size() - BytesThatFit(glyphs, columns));
}

}  // namespace pintle::server::cli
