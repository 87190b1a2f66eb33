// The columns that UTF-8 text takes in a terminal: two for a wide character, and none for a
// combining one. A part of a text always has whole characters. Any thread.
#pragma once

#include <cstddef>
#include <string_view>

namespace pintle::server::cli {

size_t ColumnsOf(std::string_view text);
// The longest beginning, or the longest end, that fits.
std::string_view FirstColumns(std::string_view text, size_t columns);
std::string_view LastColumns(std::string_view text, size_t columns);

}  // namespace pintle::server::cli
