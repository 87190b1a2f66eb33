// Go's JSON decoder reads invalid UTF-8 and unpaired surrogates as U+FFFD, and clients rely on it:
// they cut messages at a byte or a UTF-16 unit. Our parsers reject both. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pintle::model {

// JSON text with U+FFFD for each such byte or escape. nullopt: it has none.
std::optional<std::string> ReplaceInvalidCharacters(std::string_view text);

}  // namespace pintle::model
