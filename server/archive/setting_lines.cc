#include "server/archive/setting_lines.h"

#include <cstdint>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

// PowerShell writes UTF-16. Surrogates, which only comments have, are not joined.
std::string SettingsFromUtf16(std::string_view text) {
  const size_t high = text.starts_with('\xFE') ? 0 : 1;
  std::string out;
  for (size_t i = 0; i + 1 < text.size(); i += 2) {
    const int unit =
        static_cast<uint8_t>(text[i + high]) << 8 | static_cast<uint8_t>(text[i + 1 - high]);
    if (unit >= 0x800) out += static_cast<char>(0xE0 | unit >> 12);
    if (unit >= 0x80) out += static_cast<char>((unit >= 0x800 ? 0x80 : 0xC0) | (unit >> 6 & 0x3F));
    out += static_cast<char>(unit >= 0x80 ? 0x80 | (unit & 0x3F) : unit);
  }
  return out;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ReadSettingLines(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadSmallFile(path, size_t{1} << 20));
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) text = SettingsFromUtf16(text);
  absl::StrReplaceAll({{"\uFEFF", ""},   // byte order mark
                       {"\u200B", ""},   // zero-width space
                       {"\u00A0", " "},  // no-break space
                       {"\u202F", " "},  // narrow no-break space
                       {"‘", "'"},
                       {"’", "'"},
                       {"“", "\""},
                       {"”", "\""}},
                      &text);
  std::vector<std::string> lines = absl::StrSplit(base::NormalizeLineEnds(text), '\n');
  for (std::string& line : lines) absl::StripAsciiWhitespace(&line);
  return lines;
}

}  // namespace pintle::server::archive
