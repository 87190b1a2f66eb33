// The distance between two names, by which a misspelling is recognized.
#pragma once

#include <cstddef>
#include <string_view>

namespace pintle::base {

// How many letters have to be added, left out, changed or swapped; at most `most`.
size_t EditDistance(std::string_view from, std::string_view to, size_t most);

}  // namespace pintle::base
