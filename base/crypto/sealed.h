// Sealed: bytes that only who has the key can read, or could have written (AES-256-GCM).
//
// Pure but for the random number that each sealing takes; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pintle::crypto {

inline constexpr size_t kSealingKeyBytes = 32;

std::string NewSealingKey();

// `context` is not part of the result, and the same one opens it: what was sealed for one place
// cannot be read at another.
std::string Seal(std::string_view key, std::string_view context, std::string_view bytes);
// Nothing: another key or context, or changed since.
std::optional<std::string> Unseal(std::string_view key, std::string_view context,
                                  std::string_view sealed);

}  // namespace pintle::crypto
