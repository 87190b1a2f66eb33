#include "server/activity/printable.h"

#include <re2/re2.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/visible_text.h"

namespace pintle::server::activity {
namespace {

// `reserved` are escaped although they are visible, and `kept` stay although they are not.
std::string EscapeInvisible(std::string_view bytes, std::string_view reserved,
                            std::string_view kept = "") {
  std::string text;
  while (!bytes.empty()) {
    const bool is_reserved = reserved.find(bytes.front()) != std::string_view::npos;
    size_t size = is_reserved ? 0 : base::VisibleCharacterBytes(bytes);
    if (kept.find(bytes.front()) != std::string_view::npos) size = 1;
    if (size == 0) absl::StrAppendFormat(&text, "\\x%02x", static_cast<unsigned char>(bytes[0]));
    text.append(bytes.substr(0, size));
    bytes.remove_prefix(std::max<size_t>(size, 1));
  }
  return text;
}

std::string_view WithoutPartialCharacter(std::string_view bytes) {
  static const RE2& partial = *new RE2(
      R"((?s).*([\xc2-\xdf]|[\xe0-\xef][\x80-\xbf]?|[\xf0-\xf4][\x80-\xbf]{0,2}))", RE2::Latin1);
  re2::StringPiece end;
  if (RE2::FullMatch({bytes.data(), bytes.size()}, partial, &end)) bytes.remove_suffix(end.size());
  return bytes;
}

}  // namespace

std::string Printable(std::string_view bytes) {
  if (bytes.size() < kMaxNameBytes) return PrintableWhole(bytes);
  return PrintableWhole(WithoutPartialCharacter(bytes.substr(0, kMaxNameBytes))) + "...";
}

std::string PrintableWhole(std::string_view bytes) { return EscapeInvisible(bytes, "\\`"); }

std::string PrintableFromEscaped(const std::string& escaped) {
  std::string bytes;
  return PrintableWhole(absl::CUnescape(escaped, &bytes) ? bytes : escaped);
}

std::string PrintableMessage(std::string_view text) { return EscapeInvisible(text, ""); }

std::string PrintableLines(std::string_view text) { return EscapeInvisible(text, "", "\n\t"); }

}  // namespace pintle::server::activity
