#include "base/shell_word.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/visible_text.h"

namespace pintle::base {

std::string ShellWord(std::string_view text) {
  const auto is_plain = [](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) ||
           std::string_view("+,-./:=@_").find(each) != std::string_view::npos;
  };
  std::string word(text);
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return word;
  // A key may hold a terminal's escape sequences, or characters that hide a part of the command.
  while (!text.empty()) {
    const size_t size = VisibleCharacterBytes(text);
    if (size == 0) return absl::StrCat("$'", absl::CEscape(word), "'");
    text.remove_prefix(size);
  }
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

}  // namespace pintle::base
