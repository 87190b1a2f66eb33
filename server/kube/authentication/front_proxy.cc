#include "server/kube/authentication/front_proxy.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

bool IsFrontProxy(const FrontProxyOptions& options, const net::ClientCertificate& certificate) {
  if (!certificate.is_of_proxy_ca) return false;
  if (options.allowed_names.empty()) return options.allows_users || !certificate.refusal.empty();
  return std::ranges::count(options.allowed_names, certificate.common_name) > 0;
}

std::string FirstHeader(const net::Headers& headers, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (const std::string_view value = headers.Get(Lower(name)); !value.empty())
      return std::string(value);
  }
  return {};
}

}  // namespace

bool IsFrontProxyHeader(const FrontProxyOptions& options, std::string_view name) {
  for (const auto* names :
       {&options.username_headers, &options.uid_headers, &options.group_headers}) {
    if (std::ranges::any_of(*names,
                            [name](const std::string& each) { return Lower(each) == name; }))
      return true;
  }
  return std::ranges::any_of(options.extra_header_prefixes, [name](const std::string& each) {
    return name.starts_with(Lower(each));
  });
}

UserPtr UserOfFrontProxy(const FrontProxyOptions& options, const net::HttpRequest& request) {
  if (request.certificate == nullptr || !IsFrontProxy(options, *request.certificate))
    return nullptr;
  User user{FirstHeader(request.headers, options.username_headers),
            FirstHeader(request.headers, options.uid_headers)};
  if (user.name.empty()) return nullptr;
  for (const auto& [name, value] : request.headers.fields()) {
    for (const std::string& header : options.group_headers) {
      if (name == Lower(header) && !value.empty()) user.groups.push_back(value);
    }
    for (const std::string& prefix : options.extra_header_prefixes) {
      if (!name.starts_with(Lower(prefix))) continue;
      std::string key;
      if (!net::PercentDecode(std::string_view(name).substr(prefix.size()), false, key))
        key = name.substr(prefix.size());
      user.extra[key].push_back(value);
    }
  }
  return Authenticated(std::move(user));
}

}  // namespace pintle::server::kube
