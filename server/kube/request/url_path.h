// URL paths. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pintle::server::kube {

// As Go does it: decoded, cleaned like a file path and encoded again, so "//a/../b/" is "/b".
// nullopt: an invalid escape.
std::optional<std::string> CleanUrlPath(std::string_view path);

// "/apis/" is "/apis", as generated clients write it. "/" stays.
std::string_view WithoutTrailingSlashes(std::string_view path);

}  // namespace pintle::server::kube
