// Where a webhook's redirect leads. Unlike upstream, a call that began with TLS keeps it, and
// credentials stay with their host. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "object/model/formats/https_url.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

// Those that Go's client follows.
inline bool IsRedirectStatus(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

inline Callee Redirected(Callee callee, const std::string& location) {
  const std::optional<HttpsUrl> from = HttpsUrl::Parse(callee.url, callee.allows_http);
  callee.url = ResolveLocation(callee.url, location);
  callee.allows_http = from && !from->is_secure;
  const std::optional<HttpsUrl> to = HttpsUrl::Parse(callee.url, callee.allows_http);
  if (from && to && from->host == to->host) return callee;
  callee.token.reset();
  callee.client_cert_file.clear();
  callee.client_key_file.clear();
  return callee;
}

}  // namespace pintle::server::kube
