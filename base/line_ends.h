// Line ends of text that people write: LF, CRLF, or a lone CR. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::base {

// Every line ends in LF, and keeps its number. For ASCII and UTF-8; it would corrupt UTF-16.
inline std::string NormalizeLineEnds(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (size_t at = text.find('\r'); at != std::string_view::npos; at = text.find('\r')) {
    out.append(text.substr(0, at));
    text.remove_prefix(at + 1);
    if (!text.starts_with('\n')) out += '\n';
  }
  out.append(text);
  return out;
}

}  // namespace pintle::base
