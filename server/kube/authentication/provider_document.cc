#include "server/kube/authentication/provider_document.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "net/client/http_pool.h"
#include "object/text.h"
#include "server/kube/formats/https_url.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/openapi/json_limits.h"

namespace pintle::server::kube {
namespace {

constexpr int kMaxProviderRedirects = 10;
constexpr size_t kMaxProviderDocumentBytes = size_t{1} << 20;
constexpr absl::Duration kProviderTimeout = absl::Seconds(10);

// RFC 3986 §5.2.4, for a path that starts with a slash.
std::string RemoveDotSegments(std::string_view path) {
  std::string out;
  bool is_directory = false;
  for (const std::string_view segment : Split(path.substr(1), '/')) {
    is_directory = segment == "." || segment == "..";
    if (segment == ".." && !out.empty()) out.erase(out.rfind('/'));
    if (!is_directory) StrAppend(&out, "/", segment);
  }
  return is_directory ? out + "/" : out;
}

// RFC 3986 §5.2.2. `base` is an https URL.
std::string ResolveLocation(std::string_view base, std::string_view location) {
  constexpr std::string_view kScheme = "https://";
  location = location.substr(0, location.find('#'));
  if (location.find(':') < location.find_first_of("/?")) return std::string(location);
  if (location.starts_with("//")) return StrCat("https:", location);
  base = base.substr(0, base.find_first_of("?#"));
  const std::string_view origin = base.substr(0, base.find('/', kScheme.size()));
  const std::string_view base_path = base == origin ? "/" : base.substr(origin.size());
  const std::string_view path = location.substr(0, location.find('?'));
  const std::string_view query = location.substr(path.size());
  if (path.empty()) return StrCat(origin, base_path, query);
  const std::string_view directory =
      path.starts_with('/') ? "" : base_path.substr(0, base_path.rfind('/') + 1);
  return StrCat(origin, RemoveDotSegments(StrCat(directory, path)), query);
}

bool IsRedirectStatus(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

class DocumentFetch : public std::enable_shared_from_this<DocumentFetch> {
 public:
  DocumentFetch(net::Executor& executor, std::shared_ptr<net::TlsPolicy> tls, DocumentDone done)
      : executor_(executor), tls_(std::move(tls)), done_(std::move(done)) {}

  void Get(std::string url) {
    url_ = std::move(url);
    const std::optional<HttpsUrl> parsed = HttpsUrl::Parse(url_);
    // A space or a line end would break the request line.
    const bool has_space = std::ranges::any_of(url_, [](unsigned char c) { return c <= ' '; });
    if (!parsed || has_space) return Fail("not an https URL");
    net::HttpClientRequest request;
    request.target = parsed->path;
    request.headers.Add("accept", "application/json");
    request.headers.Add("user-agent", "pintle");
    request.timeout =
        kProviderTimeout - absl::FromChrono(std::chrono::steady_clock::now() - started_);
    net::SendPooled(
        executor_,
        {.host = parsed->host,
         .port = parsed->port,
         .tls = tls_,
         .max_body_bytes = kMaxProviderDocumentBytes,
         .keep_alive = false},
        std::move(request),
        [self = shared_from_this()](const absl::StatusOr<net::HttpClientResponse>& got) {
          if (!got.ok()) return self->Fail(std::string(got.status().message()));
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
    Json document = ParseBoundedJson(response.body);
    if (!document.is_object()) return Fail("the response is not a JSON object");
    done_(std::move(document));
  }

  void Fail(std::string_view why) {
    done_(absl::UnavailableError(StrCat("Get ", Quoted(url_), ": ", why)));
  }

  net::Executor& executor_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  DocumentDone done_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::string url_;
  int redirects_ = 0;
};

}  // namespace

void FetchProviderDocument(net::Executor& executor, std::shared_ptr<net::TlsPolicy> tls,
                           std::string url, DocumentDone done) {
  std::make_shared<DocumentFetch>(executor, std::move(tls), std::move(done))->Get(std::move(url));
}

}  // namespace pintle::server::kube
