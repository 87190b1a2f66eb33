#include "server/process/keyring/hidden_tokens.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"

namespace pintle::server::keyring {

void HideJoinTokens(std::span<char> text) {
  // A token has 8 and 40 digits, but a careless copy may lack some at either end.
  constexpr std::ptrdiff_t kMinIdDigits = 6;
  constexpr std::ptrdiff_t kMinSecretDigits = 24;
  const auto is_digit = [](char each) { return absl::ascii_isxdigit(static_cast<uint8_t>(each)); };
  const auto is_alnum = [](char each) { return absl::ascii_isalnum(static_cast<uint8_t>(each)); };
  for (auto at = text.begin(); (at = std::find(at, text.end(), '.')) != text.end(); ++at) {
    if (at - text.begin() < kMinIdDigits || !std::all_of(at - kMinIdDigits, at, is_digit)) continue;
    const auto end = std::find_if_not(at + 1, text.end(), is_alnum);
    if (std::count_if(at + 1, end, is_digit) >= kMinSecretDigits) std::fill(at + 1, end, '*');
  }
}

std::string WithoutJoinTokens(std::string text) {
  HideJoinTokens(text);
  return text;
}

}  // namespace pintle::server::keyring
