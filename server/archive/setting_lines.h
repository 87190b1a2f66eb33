// The lines of a key or credentials file, as any editor saves them: trimmed, and without a BOM.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"

namespace pintle::server::archive {

inline absl::StatusOr<std::vector<std::string>> ReadSettingLines(const std::string& path) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadSmallFile(path, size_t{1} << 20));
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  std::vector<std::string> lines = absl::StrSplit(base::NormalizeLineEnds(text), '\n');
  for (std::string& line : lines) absl::StripAsciiWhitespace(&line);
  return lines;
}

}  // namespace pintle::server::archive
