#include "server/process/webui/api_pages.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/bounded_json.h"
#include "server/process/webui/api_paths.h"
#include "server/process/webui/name_search.h"
#include "server/process/webui/page_answers.h"

namespace pintle::server::webui {
namespace {

constexpr std::string_view kLinksPath = "/page/links";
constexpr std::string_view kSearchPath = "/page/search";
constexpr std::string_view kOutageHeader = "pintle-outage-view";
constexpr std::string_view kSignInPath = "/page/sign-in";
constexpr std::string_view kSignOutPath = "/page/sign-out";

// A question to the API that is asked here: the answer comes here.
class Answer final : public net::HttpExchange {
 public:
  using Done = absl::AnyInvocable<void(int status, net::Headers headers, std::string body)>;
  Answer(net::Executor& executor, Done done)
      : executor_(executor.Share()), done_(std::move(done)) {}

  void Respond(int status, net::Headers headers, std::string body) override {
    if (done_ != nullptr)
      std::exchange(done_, nullptr)(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    status_ = status;
    headers_ = std::move(headers);
  }
  bool Write(std::string chunk) override {
    body_ += chunk;
    return true;
  }
  void Finish() override { Respond(status_, std::move(headers_), std::move(body_)); }
  size_t unsent_bytes() const override { return 0; }
  void OnDrain(absl::AnyInvocable<void()>) override {}
  void OnClose(absl::AnyInvocable<void()>) override {}
  net::Executor& executor() override { return *executor_; }

 private:
  const std::shared_ptr<net::Executor> executor_;
  Done done_;
  int status_ = 0;
  net::Headers headers_;
  std::string body_;
};

Credentials CredentialsOf(const net::HttpRequest& request) {
  Credentials credentials{.user = {}, .certificate = request.certificate, .headers = {}};
  for (const auto& [name, value] : request.headers.fields()) {
    if (name != "authorization" && !name.starts_with("impersonate-")) continue;
    credentials.headers.Add(name, value);
  }
  return credentials;
}

std::string UserIn(const std::string& review) {
  const nlohmann::json said = base::ParseJson(review);
  const nlohmann::json::json_pointer name("/status/userInfo/username");
  if (!said.is_object() || !said.contains(name) || !said.at(name).is_string()) return "";
  return said.at(name).get<std::string>();
}

net::Headers Redirect(std::string_view place) {
  net::Headers headers = PageHeaders("txt");
  headers.Add("location", std::string(place));
  return headers;
}

}  // namespace

void ApiPages::Handle(net::HttpRequest request, ExchangePtr exchange) {
  if ((options_.allows_anonymous || !options_.knows_users) && AnswerFile(request, *exchange))
    return;
  const bool uses_session =
      options_.knows_users && request.body.empty() && request.headers.Has("cookie");
  if (!uses_session || !sign_ins_.MayBeTooNew(CookieOf(request)))
    return Route(std::move(request), std::move(exchange));
  net::Executor& executor = exchange->executor();
  sign_ins_.CatchUp(executor,
                    [this, request = std::move(request), exchange = std::move(exchange)]() mutable {
                      Route(std::move(request), std::move(exchange));
                    });
}

void ApiPages::Route(net::HttpRequest request, ExchangePtr exchange) {
  const std::string_view path = request.path;
  if (AsksForFile(request)) {
    AnswerFileToUser(std::move(request), exchange);
  } else if ((path == kOverviewPath || path == kTopPath) && request.method == "GET") {
    AnswerOverview(std::move(request), exchange);
  } else if (path.starts_with(kSearchPath) && request.method == "GET") {
    Search(std::move(request), exchange);
  } else if (path == kLinksPath && request.method == "POST") {
    MakeLink(request, exchange);
  } else if (path == kSignInPath && request.method == "GET") {
    SignIn(request, exchange);
  } else if (path == kSignOutPath && request.method == "POST") {
    SignOut(request, exchange);
  } else {
    Pass(std::move(request), std::move(exchange));
  }
}

void ApiPages::Pass(net::HttpRequest request, ExchangePtr exchange) {
  const bool from_browser = request.headers.Has("cookie") || request.headers.Has(kOutageHeader);
  bool from_page = false;
  if (request.method == "GET" && from_browser && IsShownByPage(request.path))
    from_page = !LendCredentials(request).empty() || request.headers.Has(kOutageHeader);
  if (from_page) return ReadForPage(std::move(request), std::move(exchange));
  api_.Handle(std::move(request), std::move(exchange));
}

// The outage view: users who may see the overview, which says that the member is behind, may also
// read its own copy.
void ApiPages::ReadForPage(net::HttpRequest request, ExchangePtr exchange) {
  if (overview_.member().Serves(replica::Access::kObjects))
    return api_.Handle(std::move(request), std::move(exchange));
  net::HttpRequest overview = request;
  overview.path = kOverviewPath;
  overview.query.clear();
  net::Executor& executor = exchange->executor();
  auto read = [this, request = std::move(request), exchange = std::move(exchange)](
                  int status, const net::Headers&, const std::string&) mutable {
    const bool permitted = status == 404;  // as in AnswerOverview
    (permitted ? local_api_ : api_).Handle(std::move(request), std::move(exchange));
  };
  local_api_.Handle(std::move(overview), std::make_shared<Answer>(executor, std::move(read)));
}

// The API server decides: a user may search the collections that the user may list.
void ApiPages::Search(net::HttpRequest request, const ExchangePtr& exchange) {
  if (RefuseForeign(request, options_.names, *exchange)) return;
  constexpr std::string_view kName = "name=";
  constexpr size_t kMaxNameBytes = 253;
  request.path.erase(0, kSearchPath.size());
  std::optional<std::string> prefix = KeyPrefixOfCollection(request.path);
  if (!prefix) return AnswerText(*exchange, 404, "This collection cannot be searched.\n");
  std::string text;
  if (!request.query.starts_with(kName) ||
      !net::PercentDecode(request.query.substr(kName.size()), /*plus_is_space=*/true, text) ||
      text.empty() || text.size() > kMaxNameBytes) {
    return AnswerText(*exchange, 400, "The parameter name must have 1 to 253 bytes.\n");
  }
  LendCredentials(request);
  request.query = "limit=1&resourceVersion=0";  // needs no quorum
  ReadForPage(std::move(request),
              std::make_shared<Answer>(
                  exchange->executor(),
                  [this, exchange, prefix = *std::move(prefix), text = std::move(text)](
                      int status, net::Headers headers, std::string body) {
                    if (status != 200) {
                      return exchange->Respond(status, std::move(headers), std::move(body));
                    }
                    SearchNames(overview_.member(), prefix, text, exchange);
                  }));
}

void ApiPages::AnswerFileToUser(net::HttpRequest request, const ExchangePtr& exchange) {
  if (sign_ins_.Find(CookieOf(request))) return (void)AnswerFile(request, *exchange);
  net::HttpRequest overview = request;
  overview.path = kOverviewPath;
  auto respond = [request = std::move(request), exchange](int status, net::Headers headers,
                                                          std::string body) {
    const bool is_authenticated = status == 404 || status == 403;
    if (is_authenticated) return (void)AnswerFile(request, *exchange);
    exchange->Respond(status, std::move(headers), std::move(body));
  };
  local_api_.Handle(std::move(overview),
                    std::make_shared<Answer>(exchange->executor(), std::move(respond)));
}

// Whether he may is the API's to say: it has no such page, and says so to nobody but who might read
// it.
void ApiPages::AnswerOverview(net::HttpRequest request, const ExchangePtr& exchange) {
  if (RefuseForeign(request, options_.names, *exchange)) return;
  const std::string user = LendCredentials(request);
  const bool anonymous = options_.knows_users && request.certificate == nullptr &&
                         !request.headers.Has("authorization");
  const std::string path = request.path;
  local_api_.Handle(
      std::move(request),
      std::make_shared<Answer>(
          exchange->executor(), [this, path, user, anonymous, exchange](
                                    int status, net::Headers headers, std::string body) {
            // Without a quorum a denial cannot be confirmed and times out, but signing in still
            // works.
            if (anonymous && status == 504) return AnswerText(*exchange, 401, "Sign in first.\n");
            if (status != 404) {
              return exchange->Respond(status, std::move(headers), std::move(body));
            }
            if (!options_.knows_users && overview_.member().auth_enabled()) {
              return AnswerText(*exchange, 403,
                                absl::StrCat("etcd authentication is enabled, but Kubernetes API "
                                             "authentication is not. ",
                                             kUseCommandsAdvice));
            }
            overview_.Respond(path, Overview::Port::kApi, user, exchange);
          }));
}

void ApiPages::MakeLink(const net::HttpRequest& request, const ExchangePtr& exchange) {
  const std::string page = absl::StrCat(request.secure ? "https://" : "http://",
                                        std::string(request.headers.Get("host")), "/");
  if (!options_.knows_users) return AnswerText(*exchange, 200, page + "\n");
  Credentials credentials = CredentialsOf(request);
  if (credentials.certificate == nullptr && !credentials.headers.Has("authorization")) {
    return AnswerText(*exchange, 401, "A sign-in link requires a client certificate or a token.\n");
  }
  net::HttpRequest review{.method = "POST",
                          .path = "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                          .headers = credentials.headers,
                          .body = R"({"apiVersion":"authentication.k8s.io/v1",)"
                                  R"("kind":"SelfSubjectReview"})",
                          .peer = request.peer,
                          .secure = request.secure,
                          .certificate = request.certificate};
  review.headers.Add("content-type", "application/json");
  local_api_.Handle(
      std::move(review),
      std::make_shared<Answer>(
          exchange->executor(), [this, page, exchange, credentials = std::move(credentials)](
                                    int status, net::Headers headers, std::string body) mutable {
            if (status != 201) {
              return exchange->Respond(status, std::move(headers), std::move(body));
            }
            credentials.user = UserIn(body);
            sign_ins_.MakeLink(std::move(credentials), exchange->executor(),
                               [page, exchange](const std::string& link) {
                                 AnswerText(*exchange, 200,
                                            absl::StrCat(page, "page/sign-in?link=", link, "\n"));
                               });
          }));
}

void ApiPages::SignIn(const net::HttpRequest& request, const ExchangePtr& exchange) {
  // A browser that looks ahead does not use the link up.
  if (request.headers.Has("sec-purpose"))
    return AnswerText(*exchange, 503, "Sign-in links cannot be prefetched.\n");
  constexpr std::string_view kLink = "link=";
  if (!options_.knows_users || !request.query.starts_with(kLink))
    return exchange->Respond(303, Redirect("/#used"), "");
  auto respond = [exchange, name = CookieName(request),
                  secure = request.secure](const absl::StatusOr<std::string>& cookie) {
    if (absl::IsNotFound(cookie.status())) return exchange->Respond(303, Redirect("/#used"), "");
    if (!cookie.ok()) {
      return AnswerText(*exchange, 503,
                        absl::StrCat("The session could not be stored (", cookie.status().message(),
                                     "). Request a new link with one member's own address.\n"));
    }
    // The fragment tells the page that an unfinished sign-out was meant for an earlier session.
    net::Headers headers = Redirect("/#signed-in");
    headers.Add("set-cookie",
                absl::StrCat(name, "=", *cookie, "; Path=/; HttpOnly; SameSite=Strict; Max-Age=",
                             absl::ToInt64Seconds(SignIns::kLifetime), secure ? "; Secure" : ""));
    exchange->Respond(303, std::move(headers), "");
  };
  sign_ins_.Open(request.query.substr(kLink.size()), exchange->executor(), std::move(respond));
}

void ApiPages::SignOut(const net::HttpRequest& request, const ExchangePtr& exchange) {
  if (RefuseForeign(request, options_.names, *exchange)) return;
  net::Headers headers = PageHeaders("txt");
  headers.Add("set-cookie", absl::StrCat(CookieName(request), "=; Path=/; Max-Age=0",
                                         request.secure ? "; Secure" : ""));
  sign_ins_.SignOut(CookieOf(request), exchange->executor(),
                    [exchange, headers = std::move(headers)]() mutable {
                      exchange->Respond(200, std::move(headers), "");
                    });
}

// Clusters on one machine share a browser's cookies: ports make no difference to it.
std::string ApiPages::CookieName(const net::HttpRequest& request) const {
  return absl::StrCat(request.secure ? "__Host-" : "", "pintle-",
                      absl::Hex(overview_.member().identity().cluster_id));
}

std::string ApiPages::CookieOf(const net::HttpRequest& request) const {
  const std::string start = CookieName(request) + "=";
  for (const auto& [name, value] : request.headers.fields()) {
    if (name != "cookie") continue;
    for (const std::string& one : std::vector<std::string>(absl::StrSplit(value, "; "))) {
      if (one.starts_with(start)) return one.substr(start.size());
    }
  }
  return "";
}

std::string ApiPages::LendCredentials(net::HttpRequest& request) {
  if (!options_.knows_users || request.headers.Has("authorization") || !IsFromThisPage(request)) {
    return "";
  }
  // Another site can read a WebSocket's messages, and its handshake may lack Sec-Fetch-Site.
  if (request.headers.Has("upgrade")) return "";
  // A stream would outlive the sign-in, and the credentials behind it.
  if (AsksForStream(request.query)) return "";
  const std::string cookie = CookieOf(request);
  if (cookie.empty()) return "";
  const std::optional<Credentials> credentials = sign_ins_.Find(cookie);
  if (!credentials) return "";
  request.certificate = credentials->certificate;
  for (const auto& [name, value] : credentials->headers.fields()) request.headers.Add(name, value);
  return credentials->user;
}

}  // namespace pintle::server::webui
