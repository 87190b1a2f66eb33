#include "server/activity/printable.h"

#include <re2/re2.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"

namespace pintle::server::activity {
namespace {

// The size of the visible character that begins `text`, or 0.
size_t VisibleCharacterBytes(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  if (absl::ascii_isascii(first)) return absl::ascii_isprint(first) ? 1 : 0;
  // The class is negated so that characters newer than RE2's tables stay. Those that it lists are
  // blank, although they are letters, marks or symbols. Persian, Mongolian, Japanese, the Indic
  // scripts and emoji need a variation selector or a joiner after some characters. ASCII takes
  // neither, except in the emoji of a keycap.
  static const RE2& visible = *new RE2(
      R"((?:[^\pC\pZ\x{34f}\x{115f}\x{1160}\x{17b4}\x{17b5}\x{180b}-\x{180f}\x{2065}\x{2800})"
      R"(\x{3164}\x{fe00}-\x{fe0f}\x{ffa0}\x{fff0}-\x{fff8}\x{fffe}\x{ffff}\x{e0000}-\x{e0fff}])"
      R"([\x{180b}-\x{180f}\x{fe00}-\x{fe0f}\x{e0100}-\x{e01ef}]?[\x{200c}\x{200d}]?)"
      R"(|\x{fe0f}\x{20e3}))");
  re2::StringPiece rest(text.data(), text.size());
  return RE2::Consume(&rest, visible) ? text.size() - rest.size() : 0;
}

std::string EscapeInvisible(std::string_view bytes, std::string_view reserved) {
  std::string text;
  while (!bytes.empty()) {
    const bool is_reserved = reserved.find(bytes.front()) != std::string_view::npos;
    const size_t size = is_reserved ? 0 : VisibleCharacterBytes(bytes);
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

}  // namespace pintle::server::activity
