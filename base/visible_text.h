// Tells the characters that a reader can see from those that are invisible, control a terminal or
// override the direction of text. Pure; any thread.
#pragma once

#include <cstddef>
#include <string_view>

namespace pintle::base {

// The size of the visible character that begins `text`, or 0. `text` is not empty.
size_t VisibleCharacterBytes(std::string_view text);

}  // namespace pintle::base
