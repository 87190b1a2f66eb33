// Which parts of a request or response cross this server on the way to another. Pure; any thread.
#pragma once

#include "net/client/http_client.h"
#include "net/http/http.h"

namespace pintle::server::kube {

// kKeep: for applications behind the pod and service proxies. The web UI's cookie is still dropped.
enum class Cookies { kDrop, kKeep };

// Without hop-by-hop headers, credentials, and anything that claims an identity or an origin.
net::Headers ForwardedHeaders(const net::Headers& headers, Cookies cookies);

// Method, headers, body and upgrade of `request`. The caller sets the target.
net::HttpClientRequest ForwardedRequest(const net::HttpRequest& request, Cookies cookies);

}  // namespace pintle::server::kube
