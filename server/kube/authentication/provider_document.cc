#include "server/kube/authentication/provider_document.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "net/client/http_pool.h"
#include "object/model/document/json_limits.h"
#include "object/model/formats/https_url.h"
#include "object/model/kinds/status_error.h"
#include "object/text.h"
#include "server/kube/webhook/environment_proxy.h"
#include "server/kube/webhook/redirect.h"

namespace pintle::server::kube {
namespace {

constexpr int kMaxProviderRedirects = 10;
constexpr size_t kMaxProviderDocumentBytes = size_t{1} << 20;
constexpr absl::Duration kProviderTimeout = absl::Seconds(10);

class DocumentFetch : public std::enable_shared_from_this<DocumentFetch> {
 public:
  DocumentFetch(net::Executor& executor, ProviderRoute route, std::string token, TextDone done)
      : executor_(executor.Share()),
        route_(std::move(route)),
        token_(std::move(token)),
        done_(std::move(done)) {}

  void Get(std::string url) {
    url_ = std::move(url);
    const std::optional<HttpsUrl> parsed = HttpsUrl::Parse(url_);
    // A space or a line end would break the request line.
    const bool has_space = std::ranges::any_of(url_, [](unsigned char c) { return c <= ' '; });
    if (!parsed || has_space) return Fail("not an https URL");
    if (std::ranges::any_of(token_, [](unsigned char c) { return c < ' '; }))
      return Fail("the access token has a control character");
    if (std::exchange(host_, parsed->host) != parsed->host && redirects_ > 0) token_.clear();
    net::HttpClientRequest request;
    if (!token_.empty()) request.headers.Add("authorization", "Bearer " + token_);
    request.target = parsed->path;
    request.headers.Add("accept", "application/json");
    request.headers.Add("user-agent", "pintle");
    request.accepts_gzip = true;
    request.timeout =
        kProviderTimeout - absl::FromChrono(std::chrono::steady_clock::now() - started_);
    net::SendPooled(
        *executor_,
        {.host = parsed->host,
         .port = parsed->port,
         .tls = route_.tls,
         .max_body_bytes = kMaxProviderDocumentBytes,
         .max_head_bytes = net::kMostHeadBytes,
         .keep_alive = false,
         .proxy = route_.proxy.is_set() ? route_.proxy
                                        : ProxyFromEnvironment(parsed->host, parsed->port)},
        std::move(request),
        [self = shared_from_this()](const absl::StatusOr<net::HttpClientResponse>& got) {
          if (!got.ok())
            return self->Fail(std::string(got.status().message()), got.status().code());
          self->OnResponse(*got);
        });
  }

 private:
  void OnResponse(const net::HttpClientResponse& response) {
    const std::string_view location = response.headers.Get("location");
    if (IsRedirectStatus(response.status) && !location.empty()) {
      if (++redirects_ > kMaxProviderRedirects) return Fail("too many redirects");
      return Get(ResolveLocation(url_, location));
    }
    if (response.status != 200) return Fail(StrCat("HTTP status ", response.status));
    done_(response.body);
  }

  void Fail(std::string_view why, absl::StatusCode code = absl::StatusCode::kUnavailable) {
    done_(absl::Status(code, StrCat("Get ", Quoted(url_), ": ", why)));
  }

  const std::shared_ptr<net::Executor> executor_;
  const ProviderRoute route_;
  std::string token_;
  TextDone done_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::string url_, host_;
  int redirects_ = 0;
};

}  // namespace

void FetchFromProvider(net::Executor& executor, ProviderRoute route, std::string url,
                       std::string token, TextDone done) {
  std::make_shared<DocumentFetch>(executor, std::move(route), std::move(token), std::move(done))
      ->Get(std::move(url));
}

void FetchProviderDocument(net::Executor& executor, ProviderRoute route, const std::string& url,
                           DocumentDone done) {
  FetchFromProvider(executor, std::move(route), url, "",
                    [url, done = std::move(done)](const absl::StatusOr<std::string>& text) mutable {
                      if (!text.ok()) return done(text.status());
                      Json document = ParseBoundedJson(*text);
                      if (document.is_object()) return done(std::move(document));
                      done(absl::UnavailableError(
                          StrCat("Get ", Quoted(url), ": the response is not a JSON object")));
                    });
}

}  // namespace pintle::server::kube
