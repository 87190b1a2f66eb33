// Booleans as Go's strconv.ParseBool reads them.
#pragma once

#include <initializer_list>
#include <optional>
#include <string_view>

namespace pintle::base {

inline std::optional<bool> ParseGoBool(std::string_view text) {
  for (const std::string_view yes : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == yes) return true;
  }
  for (const std::string_view no : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == no) return false;
  }
  return std::nullopt;
}

}  // namespace pintle::base
