// What Kubernetes clients put into a WebSocket handshake. Pure; any thread.
#pragma once

#include <string_view>
#include <vector>

#include "net/http/http.h"

namespace pintle::server::kube {

// Browsers cannot set Authorization on a WebSocket, so they append the token to this.
inline constexpr std::string_view kTokenSubprotocol = "base64url.bearer.authorization.k8s.io.";

std::vector<std::string_view> OfferedSubprotocols(const net::HttpRequest& request);

// Any web page can open a WebSocket to this server with the browser's client certificate, or with
// none to a server that authenticates nobody. True for such a page, unless it is from this machine
// or this server.
bool IsCrossSiteWebSocket(const net::HttpRequest& request, bool authenticates);

}  // namespace pintle::server::kube
