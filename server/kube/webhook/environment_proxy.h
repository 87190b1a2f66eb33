// The proxy that HTTPS_PROXY and NO_PROXY choose for an https URL, by the rules of Go and
// client-go. Any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/client/http_client.h"

namespace pintle::server::kube {

// `no_proxy`: host names, domains, addresses and CIDRs, separated by commas. Loopback always is.
bool IsExcludedFromProxy(std::string_view no_proxy, std::string_view host, uint16_t port);

// The environment is read once. Only http proxies are supported: another is logged, and not used.
net::HttpProxy ProxyFromEnvironment(std::string_view host, uint16_t port);

}  // namespace pintle::server::kube
