#include "server/kube/formats/https_url.h"

#include "object/text.h"
#include "server/kube/formats/url.h"

namespace pintle::server::kube {

std::optional<HttpsUrl> HttpsUrl::Parse(std::string_view text, bool allows_http) {
  const absl::StatusOr<Url> url = Url::Parse(text);
  if (!url.ok() || url->hostname().empty() || url->user_info) return std::nullopt;
  const bool is_secure = url->scheme == "https";
  if (!is_secure && (!allows_http || url->scheme != "http")) return std::nullopt;
  int64_t port = is_secure ? 443 : 80;
  if (!url->port().empty() && (!ParseInteger(url->port(), port) || port < 1 || port > 65535))
    return std::nullopt;
  return HttpsUrl{.host = std::string(url->hostname()),
                  .port = static_cast<uint16_t>(port),
                  .path = StrCat(url->path.empty() ? "/" : url->path, url->query.empty() ? "" : "?",
                                 url->query),
                  .is_secure = is_secure};
}

}  // namespace pintle::server::kube
