#include "server/kube/authentication/oidc.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "object/path.h"
#include "object/text.h"
#include "server/crypto/public_keys.h"
#include "server/kube/authentication/claim_expressions.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/authentication/provider_document.h"
#include "server/kube/formats/https_url.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kRefresh = absl::Hours(1);
constexpr absl::Duration kAtMostEvery = absl::Seconds(10);  // for keys that are not known
constexpr size_t kMostWaiting = 1000;
constexpr size_t kMaxWaitingTokenBytes = size_t{32} << 20;
constexpr std::string_view kOidcAlgorithms[] = {"RS256", "RS384", "RS512", "PS256", "PS384",
                                                "PS512", "ES256", "ES384", "ES512"};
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
        StrCat("the OpenID Connect issuer ", options.issuer_url, " is not an https URL"));
  }
  if (options.client_id.empty())
    return absl::InvalidArgumentError("an OpenID Connect issuer requires a client ID");
  for (const std::string& algorithm : options.signing_algorithms) {
    if (std::ranges::count(kOidcAlgorithms, algorithm) > 0) continue;
    return absl::InvalidArgumentError(
        StrCat("unsupported OpenID Connect signing algorithm: ", algorithm,
               "; expected RS, PS or ES with 256, 384 or 512"));
  }
  net::TlsOptions tls;
  tls.trusted_ca_file = options.ca_file;
  tls.http2 = false;
  std::shared_ptr<net::MemoryFile> bundle;
  if (!options.ca_bundle.empty()) {
    bundle = net::MemoryFile::Of(options.ca_bundle);
    if (bundle == nullptr) return absl::ResourceExhaustedError("out of memory");
    tls.trusted_ca_file = bundle->path();
  }
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          net::TlsPolicy::Create(std::move(tls), [bundle](auto, auto) {}));
  return std::unique_ptr<OidcTokens>(
      new OidcTokens(std::move(options), std::move(now), std::move(policy)));
}

bool OidcTokens::Concerns(const crypto::SignedToken& token) const {
  return StringAt(token.claims, {"iss"}) == options_.issuer_url;
}

Result<UserPtr> OidcTokens::UserOf(const crypto::SignedToken& token) const {
  const Json& claims = token.claims;
  const std::vector<std::string> audiences = StringsOf(At(claims, {"aud"}));
  const auto is_ours = [this](const std::string& audience) {
    return audience == options_.client_id ||
           std::ranges::count(options_.other_audiences, audience) > 0;
  };
  if (!token.IsGoodAt(now_(), kOidcLeeway) || !At(claims, {"exp"}).is_number() ||
      std::ranges::none_of(audiences, is_ours))
    return Unauthorized();
  for (const auto& [name, value] : options_.required_claims) {
    if (At(claims, {name}) != value) return Unauthorized();
  }
  const bool has_claim = !options_.username_claim.empty();
  const std::string name = has_claim ? StringAt(claims, {options_.username_claim}) : "";
  const bool is_mail = options_.username_claim == "email";
  const Json& verified = At(claims, {"email_verified"});
  if ((has_claim && name.empty()) || (is_mail && !verified.is_null() && verified != true))
    return Unauthorized();
  std::string prefix = options_.username_prefix;
  if (prefix.empty() && !is_mail) prefix = options_.issuer_url + "#";
  if (prefix == "-") prefix.clear();
  User user{prefix + name};
  if (!options_.groups_claim.empty()) {
    for (const std::string& group : StringsOf(At(claims, {options_.groups_claim})))
      user.groups.push_back(options_.groups_prefix + group);
  }
  if (!options_.uid_claim.empty()) {
    if (!At(claims, {options_.uid_claim}).is_string()) return Unauthorized();
    user.uid = StringAt(claims, {options_.uid_claim});
  }
  if (const std::string id = StringAt(claims, {"jti"}); !id.empty())
    user.extra["authentication.kubernetes.io/credential-id"] = {"JTI=" + id};
  if (options_.expressions != nullptr && !options_.expressions->Apply(claims, user))
    return Unauthorized();
  if (user.name.empty() || (!has_claim && options_.expressions == nullptr)) return Unauthorized();
  return Authenticated(std::move(user));
}

std::shared_ptr<const OidcTokens::Verifiers> OidcTokens::verifiers() {
  const std::lock_guard lock(mutex_);
  return verifiers_;
}

bool OidcTokens::IsSigned(const crypto::SignedToken& token, const Verifiers& verifiers) {
  const std::string id = StringAt(token.head, {"kid"});
  return std::ranges::any_of(verifiers, [&](const Verifier& verifier) {
    return (id.empty() || verifier.key_id == id) && token.IsSignedBy(*verifier.signatures);
  });
}

void OidcTokens::Verify(std::string text, net::Executor& executor, Done done) {
  const std::optional<crypto::SignedToken> token = crypto::SignedToken::Parse(text, kMaxTokenBytes);
  if (!token ||
      std::ranges::count(options_.signing_algorithms, StringAt(token->head, {"alg"})) == 0)
    return done(Unauthorized());
  const std::shared_ptr<const Verifiers> tried = verifiers();
  if (IsSigned(*token, *tried)) return done(UserOf(*token));
  std::unique_lock lock(mutex_);
  if (verifiers_ != tried) {  // a fetch has ended meanwhile
    lock.unlock();
    return Verify(std::move(text), executor, std::move(done));
  }
  const bool may_fetch = keeper_ != nullptr && now_() - fetched_ > kAtMostEvery;
  const bool is_full =
      waiting_.size() >= kMostWaiting || waiting_bytes_ + text.size() > kMaxWaitingTokenBytes;
  if ((!fetching_ && !may_fetch) || is_full) {
    lock.unlock();
    return done(Unauthorized());
  }
  waiting_bytes_ += text.size();
  waiting_.push_back({std::move(text), executor.Share(), std::move(done)});
  if (!std::exchange(fetching_, true)) keeper_->Post([this] { Fetch(); });
}

void OidcTokens::KeepUp(net::Executor& executor) {
  const std::lock_guard lock(mutex_);
  keeper_ = &executor;
  fetching_ = true;
  executor.Post([this] { Fetch(); });
}

void OidcTokens::Fetch() {
  {
    const std::lock_guard lock(mutex_);
    fetched_ = now_();
  }
  const std::string url = options_.discovery_url.empty() ? WithoutSlash(options_.issuer_url) +
                                                               "/.well-known/openid-configuration"
                                                         : options_.discovery_url;
  FetchProviderDocument(*keeper_, tls_, url, [this](const absl::StatusOr<Json>& discovery) {
    if (!discovery.ok()) return Finish(discovery.status());
    if (const std::string issuer = StringAt(*discovery, {"issuer"});
        issuer != options_.issuer_url) {
      return Finish(absl::FailedPreconditionError(
          StrCat("its discovery document has a different issuer: ", Quoted(issuer))));
    }
    const std::string keys_url = StringAt(*discovery, {"jwks_uri"});
    FetchProviderDocument(*keeper_, tls_, keys_url,
                          [this, keys_url](const absl::StatusOr<Json>& set) {
                            Finish(set.ok() ? UseKeySet(keys_url, *set) : set.status());
                          });
  });
}

// As upstream, the flag alone decides on the algorithms: a key's own "alg" does not narrow them.
absl::Status OidcTokens::UseKeySet(const std::string& url, const Json& set) {
  auto verifiers = std::make_shared<Verifiers>();
  for (const crypto::PublicKey& key : crypto::ParseKeySet(set)) {
    for (const std::string& algorithm : options_.signing_algorithms) {
      auto signatures = crypto::Signatures::Make(algorithm, {}, key.pem);
      if (signatures.ok()) verifiers->push_back({key.id, *std::move(signatures)});
    }
  }
  if (verifiers->empty()) {
    return absl::FailedPreconditionError(
        StrCat(Quoted(url), " has no key for the algorithms of --api-oidc-signing-algs"));
  }
  const std::lock_guard lock(mutex_);
  verifiers_ = std::move(verifiers);
  return absl::OkStatus();
}

void OidcTokens::Finish(const absl::Status& status) {
  if (!status.ok() && status != last_fetch_) {
    base::LogError("cannot fetch the keys of the OIDC provider {}, retrying: {}",
                   options_.issuer_url, std::string(status.message()));
  } else if (status.ok() && !last_fetch_.ok()) {
    base::LogInfo("fetched the keys of the OIDC provider {}", options_.issuer_url);
  }
  last_fetch_ = status;
  timer_ = keeper_->After(status.ok() ? kRefresh : kAtMostEvery, [this] {
    std::unique_lock lock(mutex_);
    if (std::exchange(fetching_, true)) return;
    lock.unlock();
    Fetch();
  });
  std::vector<Waiting> waiting;
  {
    const std::lock_guard lock(mutex_);
    fetching_ = false;
    waiting.swap(waiting_);
    waiting_bytes_ = 0;
  }
  for (Waiting& each : waiting) {
    each.executor->Post(
        [this, text = std::move(each.token), done = std::move(each.done)]() mutable {
          const auto token = crypto::SignedToken::Parse(text, kMaxTokenBytes);
          const bool is_signed = token && IsSigned(*token, *verifiers());
          done(is_signed ? UserOf(*token) : Result<UserPtr>(Unauthorized()));
        });
  }
}

}  // namespace pintle::server::kube
