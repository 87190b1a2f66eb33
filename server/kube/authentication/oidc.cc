#include "server/kube/authentication/oidc.h"

#include <utility>

#include "base/crypto/digest.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/id_token_claims.h"
#include "server/kube/authentication/provider_document.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxClaimIssuers = 16;
constexpr size_t kMaxResolvedTokenBytes = size_t{4} << 20;
constexpr absl::Duration kResolvedLifetime = absl::Seconds(10);  // as upstream's token cache

StatusError UnresolvedClaim(std::string_view why) {
  return InvalidToken(StrCat("oidc: could not expand distributed claims: ", why));
}

// Null: the claim is not distributed. As upstream, a source without an endpoint counts as none.
Result<Json> SourceOfClaim(const Json& claims, const std::string& name) {
  if (name.empty() || !claims.contains("_claim_names")) return Json();
  const Json& names = claims["_claim_names"];
  if ((!names.is_object() && !names.is_null()) || !claims.contains("_claim_sources"))
    return UnresolvedClaim("no claim sources");
  for (const Json& source : names) {
    if (!source.is_string() ||
        !At(claims, {"_claim_sources", source.get<std::string>()}).is_object())
      return UnresolvedClaim("a source is missing in _claim_sources");
  }
  if (claims.contains(name) || !names.contains(name)) return Json();
  const Json& source = At(claims, {"_claim_sources", StringAt(names, {name})});
  return StringAt(source, {"endpoint"}).empty() ? Json() : source;
}

}  // namespace

struct OidcTokens::Pending {
  TokenPtr token;
  std::string client;
  std::shared_ptr<net::Executor> executor;
  Verified done;
};

absl::StatusOr<std::shared_ptr<OidcTokens>> OidcTokens::Create(OidcOptions options,
                                                               std::function<absl::Time()> now,
                                                               const OidcTokens* previous) {
  IssuerKeys::Source source{options.issuer_url, options.discovery_url,      options.ca_file,
                            options.ca_bundle,  options.signing_algorithms, options.proxy};
  std::shared_ptr<IssuerKeys> keys = previous == nullptr ? nullptr : previous->keys_;
  if (keys == nullptr || keys->source() != source) {
    PINTLE_ASSIGN_OR_RETURN(keys, IssuerKeys::Create(std::move(source)));
  }
  if (options.client_id.empty())
    return absl::InvalidArgumentError("an OpenID Connect issuer requires a client ID");
  return std::shared_ptr<OidcTokens>(
      new OidcTokens(std::move(options), std::move(now), std::move(keys)));
}

void OidcTokens::KeepUp(net::Executor& executor) {
  keys_->KeepUp(executor);
  const base::MutexLock lock(mutex_);
  keeper_ = &executor;
}

void OidcTokens::Verify(const TokenPtr& token, const std::string& client, net::Executor& executor,
                        Verified done) {
  // First, so that an expired token causes no fetch.
  if (Result<Done> valid = CheckStandardClaims(options_, token->token.claims, now_()); !valid.ok())
    return done(std::move(valid).error());
  const auto pending =
      std::make_shared<Pending>(Pending{token, client, executor.Share(), std::move(done)});
  keys_->CheckSignature(token, client, executor,
                        [self = shared_from_this(), pending](Result<Done> checked) {
                          if (!checked.ok()) return pending->done(std::move(checked).error());
                          self->ReadClaims(pending);
                        });
}

void OidcTokens::ReadClaims(const std::shared_ptr<Pending>& pending) {
  const Json& claims = pending->token->token.claims;
  const Result<Json> source = SourceOfClaim(claims, options_.groups_claim);
  if (!source.ok()) return pending->done(source.error());
  if (source->is_null()) return pending->done(UserOfClaims(options_, claims));
  if (UserPtr user = FindResolved(*pending->token)) return pending->done(std::move(user));
  std::shared_ptr<void> share = claim_fetches_.Take(pending->client);
  if (share == nullptr) return pending->done(Overloaded());
  FetchFromProvider(*pending->executor, keys_->route(), StringAt(*source, {"endpoint"}),
                    StringAt(*source, {"access_token"}),
                    [self = shared_from_this(), pending,
                     share = std::move(share)](const absl::StatusOr<std::string>& text) {
                      if (absl::IsResourceExhausted(text.status()))
                        return pending->done(Overloaded());
                      if (!text.ok())
                        return pending->done(UnresolvedClaim(std::string(text.status().message())));
                      self->VerifyGroups(pending, ParsedToken::Parse(std::string(Trim(*text))));
                    });
}

void OidcTokens::VerifyGroups(const std::shared_ptr<Pending>& pending, const TokenPtr& groups) {
  const std::shared_ptr<IssuerKeys> keys =
      groups == nullptr ? nullptr : KeysOf(IssuerOf(groups->token.claims));
  if (keys == nullptr) return pending->done(UnresolvedClaim("the response is no ID token"));
  keys->CheckSignature(groups, pending->client, *pending->executor,
                       [self = shared_from_this(), pending, groups](Result<Done> checked) {
                         if (!checked.ok()) return pending->done(std::move(checked).error());
                         pending->done(self->UserWithGroups(*pending->token, *groups));
                       });
}

Result<UserPtr> OidcTokens::UserWithGroups(const ParsedToken& token, const ParsedToken& groups) {
  const std::string& name = options_.groups_claim;
  KUBE_RETURN_IF_ERROR(CheckStandardClaims(options_, groups.token.claims, now_()));
  if (!groups.token.claims.contains(name)) return UnresolvedClaim("the response lacks the claim");
  Json claims = token.token.claims;
  claims[name] = groups.token.claims[name];
  KUBE_ASSIGN_OR_RETURN(UserPtr user, UserOfClaims(options_, claims));
  const size_t bytes = token.text.size() + groups.text.size();
  const base::MutexLock lock(mutex_);
  if ((resolved_bytes_ += bytes) > kMaxResolvedTokenBytes) {
    resolved_.clear();
    resolved_bytes_ = bytes;
  }
  resolved_[crypto::Sha256(token.text)] = {user, base::MonotonicNow() + kResolvedLifetime};
  return user;
}

UserPtr OidcTokens::FindResolved(const ParsedToken& token) {
  const std::string digest = crypto::Sha256(token.text);
  const base::MutexLock lock(mutex_);
  const auto found = resolved_.find(digest);
  return found != resolved_.end() && base::MonotonicNow() < found->second.expires
             ? found->second.user
             : nullptr;
}

// The provider has signed the endpoint's URL, so the endpoint may name another issuer.
std::shared_ptr<IssuerKeys> OidcTokens::KeysOf(const std::string& issuer) {
  if (issuer == options_.issuer_url) return keys_;
  const base::MutexLock lock(mutex_);
  if (const auto known = claim_issuers_.find(issuer); known != claim_issuers_.end())
    return known->second;
  IssuerKeys::Source source = keys_->source();
  source.issuer_url = issuer;
  source.discovery_url.clear();
  const absl::StatusOr<std::shared_ptr<IssuerKeys>> keys = IssuerKeys::Create(std::move(source));
  if (!keys.ok()) return nullptr;
  if (keeper_ != nullptr) (*keys)->KeepUp(*keeper_);
  if (claim_issuers_.size() == kMaxClaimIssuers) claim_issuers_.clear();
  return claim_issuers_[issuer] = *keys;
}

}  // namespace pintle::server::kube
