#include "base/visible_text.h"

#include <re2/re2.h>

#include "absl/strings/ascii.h"

namespace pintle::base {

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

}  // namespace pintle::base
