// The one function that quotes a value in a shell command, whether that is printed as advice or
// written to a script. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::base {

// Quotes `text` only if it needs that. A text with invisible characters is written as $'…', so the
// result is always one visible line.
std::string ShellWord(std::string_view text);

}  // namespace pintle::base
