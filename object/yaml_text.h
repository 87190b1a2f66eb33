// The one function that quotes a string for YAML. libyaml's emitter cannot do this job: it does not
// know which plain words a reader takes for numbers, booleans or null. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace pintle::inline object {

// One line that every reader takes for `text`, as a key or a value outside [] and {}. It is quoted
// only if it needs that. Bytes that are not UTF-8, which YAML cannot hold, become U+FFFD.
std::string YamlText(std::string_view text);

// Whether it has a character that a block scalar cannot hold.
bool NeedsYamlEscape(std::string_view text);

}  // namespace pintle::inline object
