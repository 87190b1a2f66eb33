#include "server/kube/authentication/oidc.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/meta/https_url.h"
#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kRefresh = absl::Hours(1);
constexpr absl::Duration kAtMostEvery = absl::Seconds(10);  // for keys that are not known
constexpr size_t kMostWaiting = 1000;
constexpr size_t kMostAnswerBytes = size_t{1} << 20;
constexpr absl::Duration kOidcLeeway = absl::Seconds(30);

std::string WithoutSlash(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  return std::string(url);
}

}  // namespace

absl::StatusOr<std::unique_ptr<OidcTokens>> OidcTokens::Create(OidcOptions options,
                                                               std::function<absl::Time()> now) {
  if (!HttpsUrl::Parse(options.issuer_url)) {
    return absl::InvalidArgumentError(
        StrCat("the OpenID Connect issuer ", options.issuer_url, " is no https URL"));
  }
  if (options.client_id.empty())
    return absl::InvalidArgumentError("an OpenID Connect issuer needs a client id");
  for (const std::string& algorithm : options.signing_algorithms) {
    if ((algorithm.starts_with("RS") || algorithm.starts_with("ES")) && algorithm.size() == 5)
      continue;
    return absl::InvalidArgumentError(StrCat("no algorithm for OpenID Connect: ", algorithm));
  }
  net::TlsOptions tls;
  tls.trusted_ca_file = options.ca_file;
  tls.http2 = false;
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          net::TlsPolicy::Create(std::move(tls), [](auto, auto) {}));
  return std::unique_ptr<OidcTokens>(
      new OidcTokens(std::move(options), std::move(now), std::move(policy)));
}

bool OidcTokens::Concerns(const crypto::SignedToken& token) const {
  return StringAt(token.claims, {"iss"}) == options_.issuer_url;
}

Result<UserPtr> OidcTokens::UserOf(const crypto::SignedToken& token) const {
  const Json& claims = token.claims;
  const std::vector<std::string> audiences = StringsOf(At(claims, {"aud"}));
  if (!token.IsGoodAt(now_(), kOidcLeeway) || !At(claims, {"exp"}).is_number() ||
      std::count(audiences.begin(), audiences.end(), options_.client_id) == 0)
    return Unauthorized();
  for (const auto& [name, value] : options_.required_claims) {
    if (StringAt(claims, {name}) != value) return Unauthorized();
  }
  const std::string name = StringAt(claims, {options_.username_claim});
  const bool is_mail = options_.username_claim == "email";
  const Json& verified = At(claims, {"email_verified"});
  if (name.empty() || (is_mail && !verified.is_null() && verified != true)) return Unauthorized();
  std::string prefix = options_.username_prefix;
  if (prefix.empty() && !is_mail) prefix = options_.issuer_url + "#";
  if (prefix == "-") prefix.clear();
  User user{prefix + name};
  if (!options_.groups_claim.empty()) {
    for (const std::string& group : StringsOf(At(claims, {options_.groups_claim})))
      user.groups.push_back(options_.groups_prefix + group);
  }
  user.groups.emplace_back(kAuthenticatedGroup);
  return std::make_shared<const User>(std::move(user));
}

bool OidcTokens::IsSigned(const crypto::SignedToken& token) {
  const std::string algorithm = StringAt(token.head, {"alg"});
  const std::vector<std::string>& allowed = options_.signing_algorithms;
  if (std::count(allowed.begin(), allowed.end(), algorithm) == 0) return false;
  const std::string id = StringAt(token.head, {"kid"});
  return std::any_of(keys_.begin(), keys_.end(), [&](const crypto::PublicKey& key) {
    return (id.empty() || key.id == id) && token.IsSignedBy(*key.checks);
  });
}

void OidcTokens::Verify(std::string text, net::Executor& executor, Done done) {
  const std::optional<crypto::SignedToken> token = crypto::SignedToken::Parse(text);
  if (!token) return done(Unauthorized());
  std::unique_lock lock(mutex_);
  if (IsSigned(*token)) {
    lock.unlock();
    return done(UserOf(*token));
  }
  const bool under_way = !waiting_.empty();
  const bool may_fetch = keeper_ != nullptr && now_() - fetched_ > kAtMostEvery;
  if ((!under_way && !may_fetch) || waiting_.size() >= kMostWaiting) {
    lock.unlock();
    return done(Unauthorized());
  }
  waiting_.push_back({std::move(text), &executor, std::move(done)});
  if (!under_way) keeper_->Post([this] { Fetch(); });
}

void OidcTokens::KeepUp(net::Executor& executor) {
  {
    const std::lock_guard lock(mutex_);
    keeper_ = &executor;
  }
  executor.Post([this] { Fetch(); });
}

void OidcTokens::Fetch() {
  {
    const std::lock_guard lock(mutex_);
    fetched_ = now_();
  }
  timer_ = keeper_->After(kRefresh, [this] { Fetch(); });
  const std::string issuer = WithoutSlash(options_.issuer_url);
  Get(issuer + "/.well-known/openid-configuration", [this](const Json& about) {
    // Whoever speaks for another issuer is not believed.
    if (StringAt(about, {"issuer"}) != options_.issuer_url) return Finish();
    Get(StringAt(about, {"jwks_uri"}), [this](const Json& set) {
      std::vector<crypto::PublicKey> keys = crypto::ParseKeySet(set);
      if (!keys.empty()) {
        const std::lock_guard lock(mutex_);
        keys_ = std::move(keys);
      }
      Finish();
    });
  });
}

void OidcTokens::Get(const std::string& url, absl::AnyInvocable<void(const Json&)> then) {
  const std::optional<HttpsUrl> place = HttpsUrl::Parse(url);
  if (!place) return Finish();
  // What is called back from the old client goes on after it: it is let go later.
  keeper_->Post([client = std::shared_ptr<net::HttpClient>(std::move(client_)),
                 request = std::shared_ptr<net::HttpClient::Handle>(std::move(request_))] {});
  client_ = std::make_unique<net::HttpClient>(
      *keeper_, place->host, place->port,
      net::HttpClientOptions{.max_body_bytes = kMostAnswerBytes, .tls = tls_});
  net::HttpClientRequest request;
  request.target = place->path;
  request.timeout = absl::Seconds(10);
  request_ = client_->Send(
      std::move(request),
      [this, then = std::move(then)](absl::StatusOr<net::HttpClientResponse> answer) mutable {
        if (!answer.ok() || answer->status != 200) return Finish();
        const Json document = ParseBoundedJson(answer->body);
        if (!document.is_object()) return Finish();
        then(document);
      });
}

void OidcTokens::Finish() {
  std::vector<Waiting> waiting;
  {
    const std::lock_guard lock(mutex_);
    waiting.swap(waiting_);
  }
  for (Waiting& each : waiting) {
    each.executor->Post(
        [this, token = std::move(each.token), done = std::move(each.done)]() mutable {
          const std::optional<crypto::SignedToken> parsed = crypto::SignedToken::Parse(token);
          bool good = false;
          {
            const std::lock_guard lock(mutex_);
            good = IsSigned(*parsed);
          }
          done(good ? UserOf(*parsed) : Result<UserPtr>(Unauthorized()));
        });
  }
}

}  // namespace pintle::server::kube
