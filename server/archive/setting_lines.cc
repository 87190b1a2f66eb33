#include "server/archive/setting_lines.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "base/text_file.h"

namespace pintle::server::archive {

absl::StatusOr<std::vector<std::string>> ReadSettingLines(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadTextFile(path, size_t{1} << 20));
  absl::StrReplaceAll({{"\uFEFF", ""},   // the byte order mark of an appended file
                       {"\u200B", ""},   // zero-width space
                       {"\u00A0", " "},  // no-break space
                       {"\u202F", " "},  // narrow no-break space
                       {"‘", "'"},
                       {"’", "'"},
                       {"“", "\""},
                       {"”", "\""}},
                      &text);
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) absl::StripAsciiWhitespace(&line);
  return lines;
}

}  // namespace pintle::server::archive
