// Parses JSON from outside the process. Copying, comparing and writing a document all recurse, so
// its depth is limited before any of that can happen. Pure; any thread.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace pintle::base {

// Far above any real document, far below what a thread's stack stands.
inline constexpr int kDefaultMaxJsonDepth = 500;

bool JsonIsDeeperThan(std::string_view text, int max_depth);

// A discarded value if the text is invalid or too deep.
nlohmann::json ParseJson(std::string_view text, int max_depth = kDefaultMaxJsonDepth);

// On one line. Invalid UTF-8 becomes U+FFFD, where the library's default would throw.
std::string DumpJson(const nlohmann::json& value);

}  // namespace pintle::base
