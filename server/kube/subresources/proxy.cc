// pods/proxy, services/proxy and nodes/proxy: any HTTP request, sent on to a port in the cluster.
#include <memory>
#include <optional>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/handlers/proxy/forwarding.h"
#include "server/kube/handlers/proxy/links.h"
#include "server/kube/handlers/proxy/relay.h"
#include "server/kube/request/url_path.h"
#include "server/kube/subresources/backends.h"
#include "server/kube/subresources/connect.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

// Keeps a browser that follows links and redirects inside the proxy.
class ApplicationPolicy final : public RelayPolicy {
 public:
  ApplicationPolicy(ProxyBase base, bool head_only, bool skips_sandbox)
      : base_(std::move(base)), head_only_(head_only), skips_sandbox_(skips_sandbox) {}

  bool SkipsSandbox() const override { return skips_sandbox_; }

  Result<Body> OnHead(int /*status*/, net::Headers& headers) override {
    const net::Headers forwarded = ForwardedHeaders(headers, Cookies::kKeep);
    const std::string length(headers.Get("content-length"));
    headers = {};
    // One Location, as upstream: the client chooses how long the prefix is.
    for (const auto& [name, value] : forwarded.fields()) {
      if (name != "location") headers.Add(name, value);
    }
    if (forwarded.Has("location"))
      headers.Add("location", RewriteUrl(forwarded.Get("location"), base_));
    const bool is_html = Lower(headers.Get("content-type")).starts_with("text/html");
    const bool rewrites = is_html && !headers.Has("content-encoding");
    if (!rewrites && !length.empty()) headers.Add("content-length", length);
    return rewrites && !head_only_ ? Body::kCollect : Body::kStream;
  }

  void Respond(const Reply& reply, int status, net::Headers headers, std::string body) override {
    RelayPolicy::Respond(reply, status, std::move(headers), RewriteHtml(body, base_));
  }

 private:
  const ProxyBase base_;
  const bool head_only_;
  const bool skips_sandbox_;
};

// The sandbox breaks applications that use cookies, storage or fetch, so it is left out where there
// is no web UI session to protect: without authentication, and behind `kubectl proxy`, which has an
// origin of its own. That sends X-Forwarded-For and its own credentials. A browser that navigates
// sends no such header, and a load balancer has no credentials.
bool IsAwayFromSessions(const Call& call) {
  if (call.face.authenticator == nullptr) return true;
  const net::HttpRequest& request = call.request;
  return request.headers.Has("x-forwarded-for") &&
         (request.certificate != nullptr ||
          request.headers.Get("authorization").starts_with("Bearer "));
}

net::HttpClientRequest ProxiedRequest(const net::HttpRequest& from) {
  net::HttpClientRequest request = ForwardedRequest(from, Cookies::kKeep);
  const bool wants_html = Contains(from.headers.Get("accept"), "text/html");
  const net::Headers forwarded = std::exchange(request.headers, {});
  for (const auto& [name, value] : forwarded.fields()) {
    // Links cannot be rewritten in a compressed page.
    if (name != "accept-encoding" || !wants_html) request.headers.Add(name, value);
  }
  if (from.headers.Has("host")) request.headers.Add("host", std::string(from.headers.Get("host")));
  request.headers.Add("x-forwarded-uri", from.path);
  request.timeout = absl::InfiniteDuration();  // long polls; it ends when the client leaves
  return request;
}

Result<Done> OpenProxy(const Call& call, const Json& options, const StoreView& view) {
  const net::HttpRequest& from = call.request;
  KUBE_ASSIGN_OR_RETURN(net::HttpOrigin backend, ProxyBackend(call.info, call.face.nodes, view));
  const std::string query = from.query.empty() ? "" : "?" + from.query;
  const std::string prefix = from.path.substr(0, from.path.size() - call.info.proxy_path.size());
  net::HttpClientRequest request = ProxiedRequest(from);
  // Relative links in the page need the trailing slash.
  if (call.info.proxy_path.empty() && request.upgrade.empty() && call.info.verb == Verb::kGet) {
    net::Headers headers;
    headers.Add("location", StrCat(prefix, "/", query));
    call.reply.exchange->Respond(301, std::move(headers), "");
    return Done{};
  }
  const std::string path = StringAt(options, {"path"});
  const std::string clean = CleanUrlPath(net::PercentEncode(path)).value_or("/");
  request.target = StrCat(clean, path.ends_with('/') && clean != "/" ? "/" : "", query);
  ProxyBase base{prefix,
                 {backend.host, StrCat(backend.host, ":", backend.port),
                  std::string(from.headers.Get("host"))}};
  // Any program may listen there, also one that ties a session to a connection. The pool keeps this
  // text at nobody's expense, so it is not `prefix`, which a client can pad to a megabyte.
  backend.partition = StrCat(call.resource().plural, "/", call.info.name_space, "/",
                             ProxyName::Parse(call.info.name)->name, " ", call.info.user->name);
  Relay(call, std::move(backend), std::move(request),
        std::make_unique<ApplicationPolicy>(std::move(base), from.method == "HEAD",
                                            IsAwayFromSessions(call)));
  return Done{};
}

}  // namespace

void HandleProxy(CallPtr call) {  // NOLINT(*-value-param): the route's signature
  // Admission sees the path that the backend will get, not another spelling of it.
  const std::string& written = call->info.proxy_path;
  const std::optional<std::string> clean = CleanUrlPath(written);
  std::string path;
  if (!clean || !net::PercentDecode(*clean, /*plus_is_space=*/false, path))
    return call->reply.SendError(BadRequest(StrCat("invalid URL escape in ", Quoted(written))));
  if (written.ends_with('/') && path != "/") path += '/';
  Connect(call, written.empty() ? Json::object() : Json{{"path", path}}, OpenProxy);
}

}  // namespace pintle::server::kube
