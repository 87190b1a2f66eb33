// How many rounds a long randomized test runs. AddressSanitizer is ten times slower, and needs each
// path once, so it gets a quarter. The release build runs them all.
#pragma once

#include "base/sanitizer.h"

namespace pintle::base {

constexpr int Rounds(int all) { return kAddressSanitizer ? (all + 3) / 4 : all; }

}  // namespace pintle::base
