#include "server/kube/request/websocket.h"

#include <algorithm>

#include "object/text.h"

namespace pintle::server::kube {

std::vector<std::string_view> OfferedSubprotocols(const net::HttpRequest& request) {
  std::vector<std::string_view> offered;
  for (const auto& [name, value] : request.headers.fields()) {
    if (name != "sec-websocket-protocol") continue;
    for (const std::string_view each : Split(value, ',')) offered.push_back(Trim(each));
  }
  return offered;
}

bool IsCrossSiteWebSocket(const net::HttpRequest& request, bool authenticates) {
  std::string_view origin = request.headers.Get("origin");
  if (origin.empty() || !net::OffersWebSocket(request)) return false;
  if (const size_t scheme = origin.find("://"); scheme != std::string_view::npos)
    origin.remove_prefix(scheme + 3);
  const std::string_view host =
      origin.substr(0, origin.starts_with('[') ? origin.find(']') + 1 : origin.find(':'));
  if (host == "localhost" || host == "127.0.0.1" || host == "[::1]") return false;
  if (!authenticates) return true;
  // Without TLS, a page can point its own name at this server.
  const bool same_origin = request.secure && origin == request.headers.Get("host");
  return !same_origin && request.certificate != nullptr;
}

}  // namespace pintle::server::kube
