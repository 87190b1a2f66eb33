#include "base/text_file.h"

#include <algorithm>
#include <cstdint>
#include <locale>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/line_ends.h"
#include "base/status_macros.h"

namespace pintle::base {
namespace {

// iconv would load its UTF-16 module at run time, and the container image has none.
std::optional<std::string> Utf16ToUtf8(std::string_view bytes, bool is_big_endian) {
  using Converter = std::codecvt<char16_t, char8_t, std::mbstate_t>;
  std::u16string units(bytes.size() / 2, 0);
  for (size_t i = 0; i < units.size() * 2; ++i)
    units[i / 2] |= static_cast<uint8_t>(bytes[i]) << ((i % 2 == 0) == is_big_endian ? 8 : 0);
  std::u8string text(units.size() * 3, 0);
  std::mbstate_t state{};
  const char16_t* const end = units.data() + units.size();
  const char16_t* read = nullptr;
  char8_t* written = nullptr;
  std::use_facet<Converter>(std::locale::classic())
      .out(state, units.data(), end, read, text.data(), text.data() + text.size(), written);
  if (read != end || bytes.size() % 2 != 0) return std::nullopt;
  return std::string(text.data(), written);
}

}  // namespace

absl::StatusOr<std::string> DecodeText(std::string_view bytes) {
  const bool is_big_endian = bytes.starts_with("\xFE\xFF");
  const std::optional<std::string> text = is_big_endian || bytes.starts_with("\xFF\xFE")
                                              ? Utf16ToUtf8(bytes, is_big_endian)
                                              : std::string(bytes);
  constexpr char kNotText[] = "not text in UTF-8, or in UTF-16 with a byte order mark";
  if (!text) return absl::InvalidArgumentError(kNotText);
  if (const auto zero = std::ranges::find(*text, '\0'); zero != text->end())
    return absl::InvalidArgumentError(
        absl::StrCat("line ", std::count(text->begin(), zero, '\n') + 1, ": ", kNotText));
  return NormalizeLineEnds(
      std::string_view(*text).substr(text->starts_with("\xEF\xBB\xBF") ? 3 : 0));
}

absl::StatusOr<std::string> ReadTextFile(const std::string& path, size_t max_bytes) {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, ReadSmallFile(path, max_bytes));
  absl::StatusOr<std::string> text = DecodeText(bytes);
  if (text.ok()) return text;
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", text.status().message()));
}

}  // namespace pintle::base
