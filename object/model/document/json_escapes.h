// The escapes of JSON's strings that have one letter (RFC 8259 §7). Pure; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace pintle::model {

inline constexpr std::array<char, 256> kEscapedCharacters = [] {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeant = "\"\\/\b\f\n\r\t";
  std::array<char, 256> characters{};
  for (size_t i = 0; i < kLetters.size(); ++i)
    characters[static_cast<unsigned char>(kLetters[i])] = kMeant[i];
  return characters;
}();

// What a backslash and this letter stand for; zero if they are no such escape.
inline char EscapedBy(char letter) {
  return kEscapedCharacters[static_cast<unsigned char>(letter)];
}

}  // namespace pintle::model
