// Authentication by a front proxy, which names the user in headers. Pure; any thread.
#pragma once

#include <string_view>

#include "net/http/http.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

// `name` is in lower case.
bool IsFrontProxyHeader(const FrontProxyOptions& options, std::string_view name);

// Null: the request is not from the proxy, or names no user.
UserPtr UserOfFrontProxy(const FrontProxyOptions& options, const net::HttpRequest& request);

}  // namespace pintle::server::kube
