// HttpsUrl: where to ask whom the configuration of a cluster names: "https://host:port/path". Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace pintle::server::kube {

struct HttpsUrl {
  std::string host;  // without brackets
  uint16_t port = 443;
  std::string path = "/";

  // Nothing: another scheme, no host, no port, or a user's name in it.
  static std::optional<HttpsUrl> Parse(std::string_view text);
};

}  // namespace pintle::server::kube
