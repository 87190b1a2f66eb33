// The address and request target of an https URL that the server calls. A value; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace pintle::model {

struct HttpsUrl {
  std::string host;  // without brackets
  uint16_t port = 443;
  std::string path = "/";  // escaped, with the query
  bool is_secure = true;

  // Fails for another scheme, a missing host, a bad port or user information.
  static std::optional<HttpsUrl> Parse(std::string_view text, bool allows_http = false);
};

// Where a redirect from the http or https URL `base` leads (RFC 3986 §5.2.2).
std::string ResolveLocation(std::string_view base, std::string_view location);

}  // namespace pintle::model
