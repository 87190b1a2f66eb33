#include "server/etcd/http/http_access.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/address.h"
#include "net/http/forwarding_exchange.h"
#include "server/etcd/http/http_replies.h"

namespace pintle::server::etcd {
namespace {

bool Allows(const std::vector<std::string>& list, std::string_view one) {
  return list.empty() || std::ranges::any_of(list, [one](const std::string& allowed) {
           return allowed == "*" || allowed == one;
         });
}

std::string UnknownHostText(std::string_view host) {
  return absl::StrCat(
      "\netcd received your request, but the Host header was unrecognized.\n\n"
      "To fix this, choose one of the following options:\n"
      "- Enable TLS, then any HTTPS request will be allowed.\n"
      "- Add the hostname you want to use to the whitelist in settings.\n"
      "  - e.g. etcd --host-whitelist \"",
      std::string(host),
      "\"\n\nThis requirement has been added to help prevent \"DNS Rebinding\" attacks "
      "(CVE-2018-5702).\n\n");
}

// The exchange with three more headers. As in etcd, a WebSocket does not get them.
class ForOrigin final : public net::ForwardingExchange {
 public:
  ForOrigin(std::shared_ptr<net::HttpExchange> inner, std::string origin)
      : ForwardingExchange(std::move(inner)), origin_(std::move(origin)) {}

  void Respond(int status, net::Headers headers, std::string body) override {
    AddHeaders(headers);
    inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    AddHeaders(headers);
    inner().Start(status, std::move(headers));
  }

 private:
  void AddHeaders(net::Headers& headers) const {
    headers.Add("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE");
    headers.Add("access-control-allow-origin", origin_);
    headers.Add("access-control-allow-headers", "accept, content-type, authorization");
  }

  const std::string origin_;
};

}  // namespace

void HttpAccess::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  if (!request.secure) {
    const std::string_view host = base::HostOf(request.headers.Get("host"));
    if (!Allows(allowed_.hosts, host)) {
      return exchange->Respond(421, NoSniffHeaders(), UnknownHostText(host));
    }
  }
  const std::string_view origin = request.headers.Get("origin");
  if (Allows(allowed_.origins, "*")) {
    exchange = std::make_shared<ForOrigin>(std::move(exchange), "*");
  } else if (Allows(allowed_.origins, origin)) {
    exchange = std::make_shared<ForOrigin>(std::move(exchange), std::string(origin));
  }
  if (request.method == "OPTIONS") return exchange->Respond(200, {}, "");
  inner_.Handle(std::move(request), std::move(exchange));
}

void MetricsOnly::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  const std::string_view path = request.path;
  const bool known = path == "/metrics" || path == "/health" || path == "/livez" ||
                     path == "/readyz" || path.starts_with("/livez/") ||
                     path.starts_with("/readyz/");
  if (known) return inner_.Handle(std::move(request), std::move(exchange));
  RespondNotFound(*exchange);
}

void NoHttp::Handle(net::HttpRequest, std::shared_ptr<net::HttpExchange> exchange) {
  RespondNotFound(*exchange);
}

}  // namespace pintle::server::etcd
