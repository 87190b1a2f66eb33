#include "server/page/api_pages.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/bounded_json.h"
#include "server/page/page_answers.h"

namespace pintle::server::page {
namespace {

constexpr std::string_view kLinksPath = "/page/links";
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

bool IsPlainWord(std::string_view word) {
  return !word.empty() && word != "." && word != ".." && std::ranges::all_of(word, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  });
}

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

bool IsShownByPage(std::string_view path) {
  constexpr std::array<std::string_view, 4> kCore = {"events", "namespaces", "nodes", "pods"};
  constexpr std::array<std::string_view, 4> kApps = {"daemonsets", "deployments", "replicasets",
                                                     "statefulsets"};
  const bool core = path.starts_with("/api/v1/");
  const std::string_view start = core ? "/api/v1/" : "/apis/apps/v1/";
  if (!path.starts_with(start)) return false;
  std::vector<std::string> words = absl::StrSplit(std::string(path.substr(start.size())), '/');
  if (words.size() == 3 && words[0] == "namespaces" && IsPlainWord(words[1])) {
    words.erase(words.begin(), words.begin() + 2);
  }
  return words.size() == 1 && std::ranges::count(core ? kCore : kApps, words[0]) > 0;
}

void ApiPages::Handle(net::HttpRequest request, ExchangePtr exchange) {
  if (AnswerFile(request, *exchange)) return;
  const std::string_view path = request.path;
  if (path == kOverviewPath && request.method == "GET") {
    AnswerOverview(std::move(request), exchange);
  } else if (path == kLinksPath && request.method == "POST") {
    MakeLink(request, exchange);
  } else if (path == kSignInPath && request.method == "GET") {
    SignIn(request, *exchange);
  } else if (path == kSignOutPath && request.method == "POST") {
    SignOut(request, *exchange);
  } else {
    Pass(std::move(request), std::move(exchange));
  }
}

void ApiPages::Pass(net::HttpRequest request, ExchangePtr exchange) {
  if (request.query.find("watch=") == std::string::npos) {
    exchange->OnClose([this, begun = std::chrono::steady_clock::now()] {
      overview_.api_times().Observe(absl::FromChrono(std::chrono::steady_clock::now() - begun));
    });
  }
  if (request.method == "GET" && IsShownByPage(request.path)) LendCredentials(request);
  api_.Handle(std::move(request), std::move(exchange));
}

// Whether he may is the API's to say: it has no such page, and says so to nobody but who might read
// it.
void ApiPages::AnswerOverview(net::HttpRequest request, const ExchangePtr& exchange) {
  if (RefuseForeign(request, options_.names, *exchange)) return;
  const std::string user = LendCredentials(request);
  api_.Handle(std::move(request),
              std::make_shared<Answer>(
                  exchange->executor(),
                  [this, user, exchange](int status, net::Headers headers, std::string body) {
                    if (status != 404) {
                      return exchange->Respond(status, std::move(headers), std::move(body));
                    }
                    if (!options_.knows_users && overview_.member().auth_enabled()) {
                      return AnswerText(*exchange, 403,
                                        "etcd's authentication is on, and this API knows no "
                                        "users.\n");
                    }
                    exchange->Respond(200, PageHeaders("json"),
                                      overview_.Json(Overview::Port::kApi, user));
                  }));
}

void ApiPages::MakeLink(const net::HttpRequest& request, const ExchangePtr& exchange) {
  const std::string page = absl::StrCat(request.secure ? "https://" : "http://",
                                        std::string(request.headers.Get("host")), "/");
  if (!options_.knows_users) return AnswerText(*exchange, 200, page + "\n");
  Credentials credentials = CredentialsOf(request);
  if (credentials.certificate == nullptr && !credentials.headers.Has("authorization")) {
    return AnswerText(*exchange, 401, "Show a certificate or a token to get a link.\n");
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
  api_.Handle(
      std::move(review),
      std::make_shared<Answer>(
          exchange->executor(), [this, page, exchange, credentials = std::move(credentials)](
                                    int status, net::Headers headers, std::string body) mutable {
            if (status != 201) {
              return exchange->Respond(status, std::move(headers), std::move(body));
            }
            credentials.user = UserIn(body);
            const std::string link = sign_ins_.MakeLink(std::move(credentials));
            AnswerText(*exchange, 200, absl::StrCat(page, "page/sign-in?link=", link, "\n"));
          }));
}

void ApiPages::SignIn(const net::HttpRequest& request, net::HttpExchange& exchange) {
  // A browser that looks ahead does not use the link up.
  if (request.headers.Has("sec-purpose")) return AnswerText(exchange, 503, "Not yet.\n");
  constexpr std::string_view kLink = "link=";
  std::optional<std::string> cookie;
  if (request.query.starts_with(kLink)) cookie = sign_ins_.Open(request.query.substr(kLink.size()));
  if (!cookie) return exchange.Respond(303, Redirect("/#used"), "");
  net::Headers headers = Redirect("/");
  headers.Add("set-cookie", absl::StrCat(CookieName(request), "=", *cookie,
                                         "; Path=/; HttpOnly; SameSite=Strict; Max-Age=",
                                         absl::ToInt64Seconds(SignIns::kLifetime),
                                         request.secure ? "; Secure" : ""));
  exchange.Respond(303, std::move(headers), "");
}

void ApiPages::SignOut(const net::HttpRequest& request, net::HttpExchange& exchange) {
  if (RefuseForeign(request, options_.names, exchange)) return;
  sign_ins_.SignOut(CookieOf(request));
  net::Headers headers = PageHeaders("txt");
  headers.Add("set-cookie", absl::StrCat(CookieName(request), "=; Path=/; Max-Age=0",
                                         request.secure ? "; Secure" : ""));
  exchange.Respond(200, std::move(headers), "");
}

// Members on one machine share a browser's cookies: ports make no difference to it.
std::string ApiPages::CookieName(const net::HttpRequest& request) const {
  return absl::StrCat(request.secure ? "__Host-" : "", "pintle-",
                      absl::Hex(overview_.member().identity().member_id));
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
  const std::string cookie = CookieOf(request);
  if (cookie.empty()) return "";
  const std::optional<Credentials> credentials = sign_ins_.Find(cookie);
  if (!credentials) return "";
  request.certificate = credentials->certificate;
  for (const auto& [name, value] : credentials->headers.fields()) request.headers.Add(name, value);
  return credentials->user;
}

}  // namespace pintle::server::page
