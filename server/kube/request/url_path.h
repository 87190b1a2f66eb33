// URL paths for requests to other servers. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace pintle::server::kube {

// As Go does it: decoded, cleaned like a file path and encoded again, so "//a/../b/" is "/b".
// nullopt: an invalid escape.
std::optional<std::string> CleanUrlPath(std::string_view path);

}  // namespace pintle::server::kube
