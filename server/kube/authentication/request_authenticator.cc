#include "server/kube/authentication/request_authenticator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/crypto/signed_token.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/kube/authentication/bootstrap_tokens.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/authentication/front_proxy.h"
#include "server/kube/authentication/id_token_claims.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/needs.h"
#include "server/kube/request/websocket.h"

namespace pintle::server::kube {
namespace {

// Empty: there is none. As upstream, other schemes are not looked at.
std::string BearerToken(const net::HttpRequest& request) {
  if (!request.headers.Has("authorization") && net::OffersWebSocket(request)) {
    for (const std::string_view protocol : OfferedSubprotocols(request)) {
      if (!protocol.starts_with(kTokenSubprotocol)) continue;
      const std::string encoded(protocol.substr(kTokenSubprotocol.size()));
      std::string token;
      return absl::WebSafeBase64Unescape(encoded, &token) ? token : encoded;  // 401, not anonymous
    }
  }
  const std::string_view header = Trim(request.headers.Get("authorization"));
  const size_t space = header.find(' ');
  if (space == std::string_view::npos || Lower(header.substr(0, space)) != "bearer") return {};
  return std::string(Trim(header.substr(space)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<RequestAuthenticator>> RequestAuthenticator::Create(
    const AuthenticationOptions& options, ServiceAccountTokens& accounts, Store& store,
    std::function<absl::Time()> now) {
  PINTLE_ASSIGN_OR_RETURN(StaticTokens tokens, StaticTokens::Parse(options.static_tokens));
  std::unique_ptr<RequestAuthenticator> made(
      new RequestAuthenticator(std::move(tokens), accounts, store, std::move(now)));
  made->bootstrap_tokens_ = options.bootstrap_tokens;
  made->front_proxy_ = options.front_proxy;
  if (options.token_webhook)
    made->webhook_ =
        std::make_shared<ReviewWebhook>(*options.token_webhook, "authentication.k8s.io",
                                        "TokenReview", "authenticated", base::MonotonicNow);
  PINTLE_RETURN_IF_ERROR(made->ReplaceIssuers(options.oidc));
  return made;
}

absl::Status RequestAuthenticator::ReplaceIssuers(const std::vector<OidcOptions>& issuers) {
  std::vector<std::shared_ptr<OidcTokens>> providers;
  absl::Status waiting;
  for (const OidcOptions& issuer : issuers) {
    const std::shared_ptr<OidcTokens> current = FindProvider(issuer.issuer_url);
    const auto candidate = std::ranges::find(candidates_, issuer.issuer_url, &OidcTokens::issuer);
    PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<OidcTokens> provider,
                            OidcTokens::Create(issuer, now_, current.get()));
    const bool is_known = current != nullptr && provider->SharesKeysWith(*current);
    if (!is_known && candidate != candidates_.end()) {
      PINTLE_ASSIGN_OR_RETURN(provider, OidcTokens::Create(issuer, now_, candidate->get()));
    }
    if (!is_known && !provider->has_keys())
      waiting =
          absl::UnavailableError(StrCat("the keys of ", issuer.issuer_url, " are not fetched yet"));
    providers.push_back(std::move(provider));
  }
  const base::MutexLock lock(mutex_);
  if (keeper_ != nullptr) {
    for (const auto& provider : providers) provider->KeepUp(*keeper_);
    if (!waiting.ok()) {
      candidates_ = std::move(providers);
      return waiting;
    }
  }
  candidates_.clear();
  providers_.swap(providers);
  has_providers_ = !providers_.empty();
  return absl::OkStatus();
}

std::shared_ptr<OidcTokens> RequestAuthenticator::FindProvider(const std::string& issuer) {
  const base::MutexLock lock(mutex_);
  const auto found = std::ranges::find(providers_, issuer, &OidcTokens::issuer);
  return found == providers_.end() ? nullptr : *found;
}

void RequestAuthenticator::KeepUp(net::Executor& executor) {
  const base::MutexLock lock(mutex_);
  keeper_ = &executor;
  for (const auto& provider : providers_) provider->KeepUp(executor);
}

Result<UserPtr> RequestAuthenticator::UserOfCertificate(
    const net::ClientCertificate& certificate) const {
  if (!certificate.refusal.empty() || now_() > certificate.not_after) {
    return Unauthorized(
        StrCat("verifying the certificate of ", Quoted(certificate.common_name),
               " failed: ", certificate.refusal.empty() ? "it has expired" : certificate.refusal));
  }
  if (certificate.common_name.empty()) return UserPtr();
  const std::vector<std::string>& uids = certificate.uids;
  if (uids.size() > 1 || (uids.size() == 1 && uids.front().empty())) {
    return Unauthorized(StrCat("the certificate of ", Quoted(certificate.common_name),
                               " has an empty UID, or several"));
  }
  User user{certificate.common_name, uids.empty() ? "" : uids.front(), certificate.organizations};
  user.groups.emplace_back(kAuthenticatedGroup);
  user.extra["authentication.kubernetes.io/credential-id"] = {"X509SHA256=" + certificate.sha256};
  return std::make_shared<const User>(std::move(user));
}

void RequestAuthenticator::Authenticate(const net::HttpRequest& request, net::Executor& executor,
                                        Done done) {
  Result<UserPtr> user = UserPtr();
  if (request.certificate != nullptr && request.certificate->IsWithdrawn()) {
    user = Unauthorized(StrCat("the certificate of ", Quoted(request.certificate->common_name),
                               " is revoked or has expired, or its CA has been removed"));
  } else if (request.certificate != nullptr) {
    if (UserPtr proxied = UserOfFrontProxy(front_proxy_, request);
        proxied != nullptr && now_() <= request.certificate->not_after)
      return done(std::move(proxied));
    user = UserOfCertificate(*request.certificate);
    if (user.ok() && *user != nullptr) return done(std::move(user));
  }
  const std::string token = BearerToken(request);
  if (token.empty()) return done(std::move(user));
  ReviewToken(token, {}, request.peer, executor,
              [done = std::move(done)](Result<TokenOwner> owner) mutable {
                if (!owner.ok()) return done(std::move(owner).error());
                done(std::move(owner->user));
              });
}

// These are rare, so each is checked against a linearizable view: a deleted one fails at once.
void RequestAuthenticator::ReviewBootstrapToken(std::string token,
                                                std::vector<std::string> audiences,
                                                net::Executor& executor, TokenDone done) {
  store_.Read(ResumeOn(executor, [this, token = std::move(token), audiences = std::move(audiences),
                                  done = std::move(done)](const auto& view) mutable {
    if (!view.ok()) return done(FromMember(view.status(), false));
    Result<UserPtr> user = ResultOrNeed([&]() -> Result<UserPtr> {
      KUBE_ASSIGN_OR_RETURN(const int64_t rotation, accounts_.keys().RotationRevision(*view));
      return BootstrapUser(token, *view, now_(), rotation);
    });
    if (!user.ok()) return done(std::move(user).error());
    if (*user == nullptr)
      return done(InvalidToken("the bootstrap token is unknown or has expired"));
    done(TokenOwner{*std::move(user), std::move(audiences)});
  }));
}

void RequestAuthenticator::ReviewToken(const std::string& token, std::vector<std::string> audiences,
                                       const std::string& client, net::Executor& executor,
                                       TokenDone done) {
  if (webhook_ == nullptr)
    return ReviewOwnToken(token, std::move(audiences), client, executor, std::move(done));
  ReviewOwnToken(token, audiences, client, executor,
                 [this, token, audiences, client, home = executor.Share(),
                  done = std::move(done)](Result<TokenOwner> owner) mutable {
                   if (owner.ok() || owner.error().code != 401) return done(std::move(owner));
                   AskTokenWebhook(token, std::move(audiences), client, std::move(owner).error(),
                                   *home, std::move(done));
                 });
}

void RequestAuthenticator::AskTokenWebhook(const std::string& token,
                                           std::vector<std::string> audiences,
                                           const std::string& client, StatusError refusal,
                                           net::Executor& executor, TokenDone done) {
  if (audiences.empty()) audiences = accounts_.own_audiences();
  const Json spec = {{"token", token}, {"audiences", audiences}};
  webhook_->Ask(
      spec, client, executor,
      [this, audiences = std::move(audiences), refusal = std::move(refusal),
       done = std::move(done)](const absl::StatusOr<Json>& status) mutable {
        if (IsOverload(status.status())) return done(Overloaded());
        if (!status.ok()) return done(InvalidToken("the token webhook failed"));
        if (At(*status, {"authenticated"}) != true) {
          const std::string why = StringAt(*status, {"error"});
          return done(why.empty() ? std::move(refusal) : InvalidToken(why));
        }
        // A webhook that names no audience vouches for this server's.
        std::vector<std::string> vouched = StringsOf(At(*status, {"audiences"}));
        if (vouched.empty()) vouched = accounts_.own_audiences();
        std::erase_if(audiences, [&](const std::string& each) {
          return std::ranges::count(vouched, each) == 0;
        });
        const Json& info = At(*status, {"user"});
        User user{StringAt(info, {"username"}), StringAt(info, {"uid"}),
                  StringsOf(At(info, {"groups"}))};
        for (const auto& [key, values] : At(info, {"extra"}).items())
          user.extra[key] = StringsOf(values);
        if (audiences.empty() || user.name.empty())
          return done(InvalidToken("the token webhook named no user, or other audiences"));
        done(TokenOwner{Authenticated(std::move(user)), std::move(audiences)});
      });
}

void RequestAuthenticator::ReviewOwnToken(const std::string& token,
                                          std::vector<std::string> audiences,
                                          const std::string& client, net::Executor& executor,
                                          TokenDone done) {
  const std::vector<std::string> own = accounts_.own_audiences();
  if (audiences.empty()) audiences = own;
  // What is not made for somebody else is for this server.
  std::vector<std::string> common;
  for (const std::string& audience : audiences) {
    if (std::count(own.begin(), own.end(), audience) > 0) common.push_back(audience);
  }
  if (UserPtr user = static_tokens_.Find(token); user != nullptr && !common.empty())
    return done(TokenOwner{std::move(user), std::move(common)});
  if (bootstrap_tokens_ && LooksLikeBootstrapToken(token) && !common.empty())
    return ReviewBootstrapToken(token, std::move(common), executor, std::move(done));
  const bool fits = has_providers_ || token.size() <= crypto::SignedToken::kMostBytes;
  const bool is_known = fits && accounts_.Remembers(token);
  const TokenPtr parsed = fits && !is_known ? ParsedToken::Parse(token) : nullptr;
  if (is_known || (parsed != nullptr && accounts_.Concerns(parsed->token)))
    return accounts_.Verify(token, std::move(audiences), executor, std::move(done));
  if (parsed == nullptr) return done(InvalidToken());
  const std::shared_ptr<OidcTokens> provider = FindProvider(IssuerOf(parsed->token.claims));
  if (provider == nullptr || common.empty()) return done(InvalidToken());
  provider->Verify(parsed, client, executor,
                   [common, done = std::move(done)](Result<UserPtr> user) mutable {
                     if (!user.ok()) return done(std::move(user).error());
                     done(TokenOwner{*std::move(user), std::move(common)});
                   });
}

}  // namespace pintle::server::kube
