// Parses JSON from outside the process. Copying, comparing and writing a document all recurse, so
// its depth is limited before any of that can happen. Pure; any thread.
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

namespace pintle::base {

// Far above any real document, far below what a thread's stack stands.
inline constexpr int kDefaultMaxJsonDepth = 500;

inline bool JsonIsDeeperThan(std::string_view text, int max_depth) {
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      if (c == '\\') ++i;
    } else if (c == '[' || c == '{') {
      if (++depth > max_depth) return true;
    } else if (c == ']' || c == '}') {
      --depth;
    }
  }
  return false;
}

// A discarded value if the text is invalid or too deep.
inline nlohmann::json ParseJson(std::string_view text, int max_depth = kDefaultMaxJsonDepth) {
  if (JsonIsDeeperThan(text, max_depth)) return nlohmann::json::value_t::discarded;
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

}  // namespace pintle::base
