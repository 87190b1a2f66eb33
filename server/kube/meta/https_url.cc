#include "server/kube/meta/https_url.h"

#include "server/kube/meta/text.h"

namespace pintle::server::kube {

std::optional<HttpsUrl> HttpsUrl::Parse(std::string_view text) {
  constexpr std::string_view kScheme = "https://";
  if (!text.starts_with(kScheme)) return std::nullopt;
  text.remove_prefix(kScheme.size());
  HttpsUrl url;
  const size_t slash = text.find('/');
  if (slash != std::string_view::npos) url.path = text.substr(slash);
  std::string_view host = text.substr(0, slash);
  const size_t colon = host.rfind(':');
  if (colon != std::string_view::npos && host.find(']', colon) == std::string_view::npos) {
    int64_t port = 0;
    if (!ParseInteger(host.substr(colon + 1), port) || port < 1 || port > 65535)
      return std::nullopt;
    url.port = static_cast<uint16_t>(port);
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.empty() || host.find('@') != std::string_view::npos) return std::nullopt;
  url.host = host;
  return url;
}

}  // namespace pintle::server::kube
