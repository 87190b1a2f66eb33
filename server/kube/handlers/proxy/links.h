// Links in what a proxied application returns, rewritten to lead through the proxy again. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace pintle::server::kube {

struct ProxyBase {
  std::string prefix;              // "/api/v1/namespaces/shop/pods/web:80/proxy"
  std::vector<std::string> hosts;  // under which the application may name itself
};

// Relative URLs and those of other hosts stay as they are.
std::string RewriteUrl(std::string_view url, const ProxyBase& base);

// The URL attributes of all tags; comments and scripts are left alone.
std::string RewriteHtml(std::string_view html, const ProxyBase& base);

}  // namespace pintle::server::kube
