// How many rounds a long randomized test runs. A sanitizer is ten times slower, and needs each
// path once, so it gets a quarter. The release build runs them all.
#pragma once

namespace pintle::base {

#ifdef PINTLE_SANITIZED
constexpr int Rounds(int all) { return (all + 3) / 4; }
#else
constexpr int Rounds(int all) { return all; }
#endif

}  // namespace pintle::base
