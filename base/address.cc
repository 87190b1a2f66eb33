#include "base/address.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"

namespace pintle::base {

std::string JoinHostPort(const std::string& host, uint16_t port) {
  return (host.find(':') == std::string::npos ? host + ":" : "[" + host + "]:") +
         std::to_string(port);
}

std::string_view HostOf(std::string_view text) {
  if (text.starts_with('[')) return text.substr(1, text.find(']') - 1);
  return text.substr(0, text.find(':'));
}

std::string Address::tls_name() const {
  if (!local) return host;
  const std::string name = host.substr(0, host.find_first_of(":/"));
  return name.empty() ? "localhost" : name;
}

absl::StatusOr<Address> ParseAddress(std::string_view url, UrlLeniency allows) {
  const auto bad = [url](const std::string& why) {
    return absl::InvalidArgumentError(why + ": " + std::string(url));
  };
  const std::string scheme = absl::AsciiStrToLower(std::string(url.substr(0, url.find(':'))));
  Address address{.tls = scheme.ends_with('s'), .local = scheme.starts_with("unix")};
  std::string rest(url.substr(scheme.size()));
  if (scheme != address.scheme() || !rest.starts_with(address.local ? ":/" : "://"))
    return bad("URL scheme must be http, https, unix, or unixs");
  rest.erase(0, rest.starts_with("://") ? 3 : 1);
  if (address.local) {
    if (rest.empty()) return bad("the socket name is missing");
    address.host = rest;
    return address;
  }
  if (allows.final_slash && rest.ends_with('/')) rest.pop_back();
  if (rest.find_first_of("/?#") != std::string::npos) return bad("URL must not contain a path");
  if (allows.no_port && (rest.ends_with(']') || rest.find(':') == std::string::npos))
    rest += address.tls ? ":443" : ":80";
  const size_t colon = rest.rfind(':');
  const std::string host = rest.substr(0, colon);
  const bool bracketed = host.size() > 2 && host.starts_with('[') && host.ends_with(']');
  address.host = bracketed ? host.substr(1, host.size() - 2) : host;
  if (colon == std::string::npos || colon == 0 || rest.ends_with(':') ||
      (!bracketed && rest.find(':') != colon && !allows.loose_host_port))
    return bad("URL address does not have the form \"host:port\"");
  const std::string digits = rest.substr(colon + 1);
  uint32_t port = 0;
  if (!absl::SimpleAtoi(digits, &port) || port > UINT16_MAX ||
      (!allows.loose_host_port && !std::ranges::all_of(digits, absl::ascii_isdigit)))
    return bad("the port must be a number from 0 to 65535");
  address.port = static_cast<uint16_t>(port);
  return address;
}

}  // namespace pintle::base
