#include "server/kube/webhook/environment_proxy.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "base/log.h"
#include "net/http/http.h"
#include "object/model/formats/ip_address.h"
#include "object/model/formats/url.h"
#include "object/text.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {
namespace {

std::string EnvironmentVariable(const char* name) {
  for (const std::string& spelling : {std::string(name), Lower(name)}) {
    const char* value = std::getenv(spelling.c_str());  // NOLINT(concurrency-mt-unsafe)
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

net::HttpProxy ParseProxyUrl(const std::string& text) {
  if (text.empty()) return {};
  const absl::StatusOr<Url> url = Url::Parse(Contains(text, "://") ? text : "http://" + text);
  int64_t port = 80;
  std::string user;
  if (!url.ok() || url->scheme != "http" || url->hostname().empty() ||
      (!url->port().empty() && !ParseInteger(url->port(), port)) || port < 1 || port > 65535 ||
      !net::PercentDecode(url->user_info.value_or(""), /*plus_is_space=*/false, user)) {
    base::LogWarning("HTTPS_PROXY is ignored, because it is not an http URL");
    return {};
  }
  net::HttpProxy proxy{std::string(url->hostname()), static_cast<uint16_t>(port)};
  if (url->user_info)
    proxy.authorization = "Basic " + absl::Base64Escape(Contains(user, ":") ? user : user + ":");
  return proxy;
}

bool NoProxyEntryMatches(std::string_view entry, const std::string& host, uint16_t port) {
  const std::optional<IpAddress> address = IpAddress::Parse(host);
  if (entry == "*") return true;
  if (const std::optional<IpPrefix> range = IpPrefix::Parse(entry))
    return address && range->Contains(*address);
  if (const size_t colon = entry.rfind(':');
      colon != std::string_view::npos && !entry.ends_with(']') && !IpAddress::Parse(entry)) {
    if (entry.substr(colon + 1) != StrCat(int{port})) return false;
    entry = entry.substr(0, colon);
  }
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (address) return address == IpAddress::Parse(entry);
  if (entry.starts_with("*.")) entry.remove_prefix(1);
  if (entry.starts_with('.')) return host.ends_with(entry);
  return !entry.empty() && (host == entry || host.ends_with(StrCat(".", entry)));
}

}  // namespace

bool IsExcludedFromProxy(std::string_view no_proxy, std::string_view host, uint16_t port) {
  const std::string name = Lower(host);
  const std::optional<IpAddress> address = IpAddress::Parse(name);
  if (name == "localhost" || (address && address->is_loopback())) return true;
  return std::ranges::any_of(Split(no_proxy, ','), [&](std::string_view entry) {
    return NoProxyEntryMatches(Lower(Trim(entry)), name, port);
  });
}

net::HttpProxy ProxyFromEnvironment(std::string_view host, uint16_t port) {
  static const auto& proxy = *new net::HttpProxy(ParseProxyUrl(EnvironmentVariable("HTTPS_PROXY")));
  static const auto& no_proxy = *new std::string(EnvironmentVariable("NO_PROXY"));
  return proxy.host.empty() || IsExcludedFromProxy(no_proxy, host, port) ? net::HttpProxy() : proxy;
}

}  // namespace pintle::server::kube
