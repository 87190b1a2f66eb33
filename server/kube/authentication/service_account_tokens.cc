#include "server/kube/authentication/service_account_tokens.h"

#include <algorithm>
#include <utility>

#include "base/crypto/digest.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/needs.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/random.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostRemembered = 8192;
constexpr absl::Duration kLeeway = absl::Minutes(1);  // for clocks that differ
// Who is being deleted may finish what it does.
constexpr absl::Duration kAfterDeletion = absl::Minutes(1);
constexpr char kPrivateClaim[] = "kubernetes.io";
constexpr char kSecretTokenIssuer[] = "kubernetes/serviceaccount";
constexpr char kNotSigned[] = "no service account key verifies its signature";
constexpr char kWrongClaims[] = "service account token claims could not be validated";
constexpr char kSubject[] = "system:serviceaccount:";

struct BoundKind {
  const char* claim;
  const char* plural;
  bool namespaced;
};
constexpr BoundKind kBoundKinds[] = {
    {"pod", "pods", true}, {"secret", "secrets", true}, {"node", "nodes", false}};

UserPtr UserOf(const Json& claims, const std::string& name_space) {
  User user;
  user.name = StringAt(claims, {"sub"});
  user.uid = StringAt(claims, {kPrivateClaim, "serviceaccount", "uid"});
  user.groups = {"system:serviceaccounts", StrCat("system:serviceaccounts:", name_space),
                 std::string(kAuthenticatedGroup)};
  for (const BoundKind& kind : kBoundKinds) {
    const Json& bound = At(claims, {kPrivateClaim, kind.claim});
    if (bound.is_null() || std::string_view(kind.claim) == "secret") continue;
    const std::string prefix = StrCat("authentication.kubernetes.io/", kind.claim);
    user.extra[prefix + "-name"] = {StringAt(bound, {"name"})};
    if (const std::string uid = StringAt(bound, {"uid"}); !uid.empty())
      user.extra[prefix + "-uid"] = {uid};
  }
  const std::string id = StringAt(claims, {"jti"});
  if (!id.empty()) user.extra["authentication.kubernetes.io/credential-id"] = {"JTI=" + id};
  return std::make_shared<const User>(std::move(user));
}

bool IsRight(const Json& object, const std::string& uid, absl::Time now) {
  if (Uid(object) != uid) return false;
  const std::optional<absl::Time> deleted = TimeOf(At(object, {"metadata", "deletionTimestamp"}));
  return !deleted || now < *deleted + kAfterDeletion;
}

bool HoldsToken(const Json& secret, const std::string& digest) {
  return !IsBeingDeleted(secret) && crypto::Sha256(SecretValue(secret, "token")) == digest;
}

bool ListsSecret(const Json& account, std::string_view secret_key) {
  const Json& listed = At(account, {"secrets"});
  return std::any_of(listed.begin(), listed.end(), [&](const Json& each) {
    return secret_key.ends_with("/" + StringAt(each, {"name"}));
  });
}

UserPtr WithLegacyToken(User user, bool is_generated) {
  user.legacy_token = is_generated ? User::LegacyToken::kGenerated : User::LegacyToken::kManual;
  return std::make_shared<const User>(std::move(user));
}

}  // namespace

absl::StatusOr<std::unique_ptr<ServiceAccountTokens>> ServiceAccountTokens::Create(
    ServiceAccountOptions options, Store& store, std::function<absl::Time()> now) {
  if (options.issuers.empty() || options.issuers.front().empty())
    return absl::InvalidArgumentError("service account tokens require an issuer");
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<TokenKeys> keys, TokenKeys::Create(options, store));
  std::unique_ptr<ServiceAccountTokens> made(
      new ServiceAccountTokens(std::move(options), std::move(keys), store, std::move(now)));
  for (const std::string& pem : made->options_.secret_token_keys) {
    PINTLE_ASSIGN_OR_RETURN(const std::vector<crypto::PublicKey> more, crypto::ReadPublicKeys(pem));
    made->secret_token_keys_.insert(made->secret_token_keys_.end(), more.begin(), more.end());
  }
  return made;
}

std::vector<std::string> ServiceAccountTokens::own_audiences() const {
  if (!options_.audiences.empty()) return options_.audiences;
  return options_.issuers;
}

bool ServiceAccountTokens::Concerns(const Jwt& token) const {
  const std::string issuer = StringAt(token.claims, {"iss"});
  return issuer == kSecretTokenIssuer ||
         std::count(options_.issuers.begin(), options_.issuers.end(), issuer) > 0;
}

bool ServiceAccountTokens::Remembers(const std::string& token) {
  const std::string digest = crypto::Sha256(token);
  const std::lock_guard lock(mutex_);
  return checked_.contains(digest);
}

void ServiceAccountTokens::Verify(std::string token, std::vector<std::string> audiences,
                                  net::Executor& executor, Authenticator::TokenDone done) {
  Result<Authenticator::TokenOwner> owner = VerifyNow(token, audiences);
  if (owner.ok()) return done(std::move(owner));
  // Account, pod or key may have come through another member a moment ago.
  store_.Read(ResumeOn(executor, [this, token = std::move(token), audiences = std::move(audiences),
                                  done = std::move(done)](const auto& view) mutable {
    if (!view.ok()) return done(FromMember(view.status(), false));
    done(ResultOrNeed([&] { return VerifyNow(token, audiences); }));
  }));
}

Result<Authenticator::TokenOwner> ServiceAccountTokens::VerifyNow(
    const std::string& token, const std::vector<std::string>& audiences) {
  const std::string digest = crypto::Sha256(token);
  CheckedPtr known;
  {
    const std::lock_guard lock(mutex_);
    const auto found = checked_.find(digest);
    if (found != checked_.end()) known = found->second;
  }
  if (known == nullptr || now_() >= known->ends) {
    KUBE_ASSIGN_OR_RETURN(Checked checked, Check(token));
    known = std::make_shared<const Checked>(std::move(checked));
  }
  std::vector<Needed> needed = known->needed;
  KUBE_RETURN_IF_ERROR(CheckNeeded(needed));
  std::vector<std::string> common;
  for (const std::string& audience : audiences) {
    if (std::count(known->audiences.begin(), known->audiences.end(), audience) > 0)
      common.push_back(audience);
  }
  if (common.empty())
    return InvalidToken("the token's audiences are invalid for the target audiences");
  if (!needed.back().token_digest.empty()) NoteUse(needed.back());
  const bool same =
      std::equal(needed.begin(), needed.end(), known->needed.begin(), known->needed.end(),
                 [](const Needed& a, const Needed& b) { return a.mod_revision == b.mod_revision; });
  UserPtr user = known->user;
  if (!same) {
    Checked checked = *known;
    if (!needed.back().token_digest.empty())
      user = checked.user = WithLegacyToken(*user, needed.front().lists_secret);
    checked.needed = std::move(needed);
    Remember(digest, std::move(checked));
  }
  return Authenticator::TokenOwner{std::move(user), std::move(common)};
}

void ServiceAccountTokens::NoteUse(const Needed& secret) {
  const absl::CivilDay today = absl::ToCivilDay(now_(), absl::UTCTimeZone());
  // Another member's clock may be ahead.
  if (secret.last_used == today || secret.last_used == today + 1) return;
  const std::lock_guard lock(mutex_);
  if (used_secrets_.size() < kMostRemembered) used_secrets_.insert(secret.key);
}

std::set<std::string> ServiceAccountTokens::TakeUsedSecrets() {
  const std::lock_guard lock(mutex_);
  return std::exchange(used_secrets_, {});
}

bool ServiceAccountTokens::HasUsedSecrets() {
  const std::lock_guard lock(mutex_);
  return !used_secrets_.empty();
}

void ServiceAccountTokens::Remember(const std::string& digest, Checked checked) {
  const std::lock_guard lock(mutex_);
  if (checked_.size() >= kMostRemembered) checked_.clear();
  checked_[digest] = std::make_shared<const Checked>(std::move(checked));
}

// All but whether what it needs is there.
Result<ServiceAccountTokens::Checked> ServiceAccountTokens::Check(const std::string& text) const {
  const std::optional<Jwt> token = Jwt::Parse(text);
  const absl::Time now = now_();
  if (!token) return InvalidToken();
  if (!token->IsGoodAt(now, kLeeway))
    return InvalidToken("service account token has expired, or is not valid yet");
  // An operator may have chosen that issuer for bound tokens, too.
  if (StringAt(token->claims, {"iss"}) == kSecretTokenIssuer &&
      !token->claims.contains(kPrivateClaim))
    return CheckSecretToken(*token, text);
  if (std::ranges::count(options_.issuers, StringAt(token->claims, {"iss"})) == 0)
    return InvalidToken();
  const std::shared_ptr<const TokenKeySet> keys = keys_->Current(now);
  const std::string id = StringAt(token->head, {"kid"});
  const bool is_signed =
      std::any_of(keys->checking.begin(), keys->checking.end(), [&](const crypto::PublicKey& key) {
        return (id.empty() || id == key.id) && token->IsSignedBy(*key.checks);
      });
  if (!is_signed) return InvalidToken(kNotSigned);

  const Json& own = At(token->claims, {kPrivateClaim});
  const std::string name_space = StringAt(own, {"namespace"});
  const std::string account = StringAt(own, {"serviceaccount", "name"});
  if (name_space.empty() || account.empty() || !At(token->claims, {"exp"}).is_number() ||
      StringAt(token->claims, {"sub"}) != StrCat(kSubject, name_space, ":", account))
    return InvalidToken(kWrongClaims);
  Checked checked;
  checked.user = UserOf(token->claims, name_space);
  checked.audiences = StringsOf(At(token->claims, {"aud"}));
  checked.ends = absl::FromUnixSeconds(IntAt(token->claims, {"exp"})) + kLeeway;
  const auto needs = [&](const char* plural, const std::string& where, const Json& reference) {
    const ObjectKey key{where, StringAt(reference, {"name"})};
    checked.needed.push_back(
        {StorageKey(*FindResource("", "v1", plural), key), StringAt(reference, {"uid"})});
  };
  needs("serviceaccounts", name_space, At(own, {"serviceaccount"}));
  for (const BoundKind& kind : kBoundKinds) {
    const Json& bound = At(own, {kind.claim});
    // That a pod's token names the pod's node says where it runs; the pod is what it lives with.
    const bool also = std::string_view(kind.claim) == "node" && !At(own, {"pod"}).is_null();
    if (!bound.is_null() && !also) needs(kind.plural, kind.namespaced ? name_space : "", bound);
  }
  return checked;
}

// Such a token has no expiry and no audience. It is valid while its Secret holds it.
Result<ServiceAccountTokens::Checked> ServiceAccountTokens::CheckSecretToken(
    const Jwt& token, const std::string& text) const {
  const auto has_signed = [&](const crypto::PublicKey& key) {
    return token.IsSignedBy(*key.checks);
  };
  if (std::ranges::none_of(secret_token_keys_, has_signed) &&
      std::ranges::none_of(keys_->Current(now_())->checking, has_signed))
    return InvalidToken(kNotSigned);
  const auto claim = [&](const char* name) {
    return StringAt(token.claims, {StrCat("kubernetes.io/serviceaccount/", name)});
  };
  const std::string name_space = claim("namespace");
  const std::string account = claim("service-account.name");
  const std::string uid = claim("service-account.uid");
  const std::string subject = StringAt(token.claims, {"sub"});
  if (uid.empty() || subject != StrCat(kSubject, name_space, ":", account))
    return InvalidToken(kWrongClaims);
  const auto key = [&](const char* plural, const std::string& name) {
    return StorageKey(*FindResource("", "v1", plural), {name_space, name});
  };
  return Checked{
      .user = UserOf({{"sub", subject}, {kPrivateClaim, {{"serviceaccount", {{"uid", uid}}}}}},
                     name_space),
      .audiences = own_audiences(),
      .ends = absl::InfiniteFuture(),
      .needed = {
          {.key = key("serviceaccounts", account), .uid = uid},
          {.key = key("secrets", claim("secret.name")), .token_digest = crypto::Sha256(text)}}};
}

Result<Done> ServiceAccountTokens::CheckNeeded(std::vector<Needed>& needed) {
  const StoreView view = store_.view();
  for (Needed& each : needed) {
    KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, each.key));
    const auto invalidated = [&each](const char* how) {
      return InvalidToken(StrCat("service account token has been invalidated: ", each.key, how));
    };
    if (!pair) return invalidated(" is gone");
    if (pair.mod_revision == each.mod_revision) continue;
    const Json object = ParseStored(pair.value, Parsing::kLazy);
    if (each.token_digest.empty() ? !IsRight(object, each.uid, now_())
                                  : !HoldsToken(object, each.token_digest))
      return invalidated(" has been replaced or deleted");
    each.lists_secret = ListsSecret(object, needed.back().key);
    if (!absl::ParseCivilTime(StringAt(object, {"metadata", "labels", kLastUsedLabel}),
                              &each.last_used))
      each.last_used = {};
    // kube-controller-manager sets the label on tokens that have long been unused, and deletes them
    // later unless they are tried again.
    if (!each.token_digest.empty() &&
        !StringAt(object, {"metadata", "labels", "kubernetes.io/legacy-token-invalid-since"})
             .empty()) {
      NoteUse(each);
      return invalidated(" has been marked as invalid");
    }
    // One that is going is looked at each time: its minute passes without a write.
    each.mod_revision = IsBeingDeleted(object) ? 0 : pair.mod_revision;
  }
  return Done{};
}

absl::StatusOr<IssuedToken> IssueToken(const TokenKeySet& keys, const std::string& issuer,
                                       const TokenWish& wish, absl::Time now) {
  IssuedToken token;
  token.ends = absl::FromUnixSeconds(absl::ToUnixSeconds(now + wish.lifetime));
  Json own = {{"namespace", wish.name_space},
              {"serviceaccount", {{"name", wish.account}, {"uid", wish.account_uid}}}};
  if (!wish.bound.is_null()) own.update(wish.bound);
  const bool is_extended = wish.extended > wish.lifetime;
  if (is_extended) own["warnafter"] = absl::ToUnixSeconds(token.ends);
  const Json claims = {{"iss", issuer},
                       {"sub", StrCat(kSubject, wish.name_space, ":", wish.account)},
                       {"aud", wish.audiences},
                       {"iat", absl::ToUnixSeconds(now)},
                       {"nbf", absl::ToUnixSeconds(now)},
                       {"exp", absl::ToUnixSeconds(is_extended ? now + wish.extended : token.ends)},
                       {"jti", token.id = RandomUid()},
                       {kPrivateClaim, std::move(own)}};
  PINTLE_ASSIGN_OR_RETURN(token.text, crypto::SignToken(*keys.signing, keys.signing_id,
                                                        CopyJsonAs<nlohmann::json>(claims)));
  return token;
}

}  // namespace pintle::server::kube
