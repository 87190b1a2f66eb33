#include "server/kube/authentication/issuer_keys.h"

#include <algorithm>
#include <utility>

#include "base/crypto/digest.h"
#include "base/crypto/public_keys.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "object/model/document/path.h"
#include "object/model/formats/https_url.h"
#include "object/text.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/provider_document.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kKeyRefresh = absl::Hours(1);
constexpr absl::Duration kKeyRetry = absl::Seconds(10);  // after an outage, or for the same token
constexpr absl::Duration kBetweenKeyFetches = absl::Seconds(1);
constexpr absl::Duration kKeyFetchPatience = absl::Minutes(1);
constexpr size_t kMaxKeyMisses = 1000;
constexpr size_t kTokenBytesPerShare = size_t{16} << 10;
constexpr std::string_view kOidcAlgorithms[] = {"RS256", "RS384", "RS512", "PS256", "PS384",
                                                "PS512", "ES256", "ES384", "ES512"};

std::string DiscoveryUrlOf(const IssuerKeys::Source& source) {
  if (!source.discovery_url.empty()) return source.discovery_url;
  std::string_view url = source.issuer_url;
  if (url.ends_with('/')) url.remove_suffix(1);
  return StrCat(url, "/.well-known/openid-configuration");
}

StatusError BadSignature(const absl::Status& fetched) {
  return InvalidToken(fetched.ok() ? "oidc: verify token: failed to verify signature"
                                   : "oidc: verify token: cannot fetch the issuer's keys");
}

}  // namespace

TokenPtr ParsedToken::Parse(std::string text) {
  const auto parsed = std::make_shared<ParsedToken>(ParsedToken{std::move(text)});
  std::optional<Jwt> token = Jwt::Parse(parsed->text, kMaxBytes);
  if (!token) return nullptr;
  parsed->token = *std::move(token);
  return parsed;
}

absl::StatusOr<std::shared_ptr<IssuerKeys>> IssuerKeys::Create(Source source) {
  if (!HttpsUrl::Parse(source.issuer_url)) {
    return absl::InvalidArgumentError(
        StrCat("the OpenID Connect issuer ", source.issuer_url, " is not an https URL"));
  }
  for (const std::string& algorithm : source.algorithms) {
    if (std::ranges::count(kOidcAlgorithms, algorithm) > 0) continue;
    return absl::InvalidArgumentError(
        StrCat("unsupported OpenID Connect signing algorithm: ", algorithm,
               "; expected RS, PS or ES with 256, 384 or 512"));
  }
  net::TlsOptions tls;
  tls.trusted_ca_file = source.ca_file;
  tls.http2 = false;
  std::shared_ptr<net::MemoryFile> bundle;
  if (!source.ca_bundle.empty()) {
    bundle = net::MemoryFile::Of(source.ca_bundle);
    if (bundle == nullptr) return absl::ResourceExhaustedError("out of memory");
    tls.trusted_ca_file = bundle->path();
  }
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<net::TlsPolicy> policy,
                          net::TlsPolicy::Create(std::move(tls), [bundle](auto, auto) {}));
  return std::shared_ptr<IssuerKeys>(new IssuerKeys(std::move(source), std::move(policy)));
}

std::shared_ptr<const IssuerKeys::Verifiers> IssuerKeys::verifiers() {
  const base::MutexLock lock(mutex_);
  return verifiers_;
}

bool IssuerKeys::IsSigned(const ParsedToken& parsed, const Verifiers& verifiers) {
  const std::string id = StringAt(parsed.token.head, {"kid"});
  return std::ranges::any_of(verifiers, [&](const Verifier& verifier) {
    return (id.empty() || verifier.key_id == id) && parsed.token.IsSignedBy(*verifier.signatures);
  });
}

void IssuerKeys::CheckSignature(const TokenPtr& token, const std::string& client,
                                net::Executor& executor, Checked done) {
  const Json& head = token->token.head;
  if (std::ranges::count(source_.algorithms, StringAt(head, {"alg"})) == 0)
    return done(InvalidToken("oidc: verify token: id token signed with unsupported algorithm"));
  if (!At(head, {"crit"}).empty())
    return done(InvalidToken("oidc: verify token: unsupported critical header"));
  const std::shared_ptr<const Verifiers> tried = verifiers();
  if (IsSigned(*token, *tried)) return done(Done{});
  const std::string miss = crypto::Sha256(token->text);
  std::vector<std::shared_ptr<void>> shares;
  for (size_t bytes = 0; bytes < token->text.size(); bytes += kTokenBytesPerShare) {
    if (shares.emplace_back(waiting_shares_.Take(client)) == nullptr) return done(Overloaded());
  }
  absl::Status last_fetch;
  {
    const base::MutexLock lock(mutex_);
    const auto missed = misses_.find(miss);
    const bool is_known_miss =
        missed != misses_.end() && base::MonotonicNow() - missed->second < kKeyRetry;
    if (keeper_ != nullptr && last_fetch_.ok() && !is_known_miss) {
      // The text alone, since its document may be many times as large.
      for_next_fetch_.emplace_back(
          executor, kKeyFetchPatience, absl::ResourceExhaustedError("the fetch was lost"),
          [self = shared_from_this(), text = token->text, shares = std::move(shares),
           done = std::move(done)](const absl::Status& fetched) mutable {
            done(self->CheckAfterFetch(*ParsedToken::Parse(std::move(text)), fetched));
          });
      if (!fetching_ && for_next_fetch_.size() == 1) FetchWithin(kBetweenKeyFetches);
      return;
    }
    last_fetch = last_fetch_;
  }
  if (verifiers() != tried && IsSigned(*token, *verifiers())) return done(Done{});
  done(absl::IsResourceExhausted(last_fetch) ? Overloaded() : BadSignature(last_fetch));
}

Result<Done> IssuerKeys::CheckAfterFetch(const ParsedToken& parsed, const absl::Status& fetched) {
  const std::shared_ptr<const Verifiers> keys = verifiers();
  if (IsSigned(parsed, *keys)) return Done{};
  if (absl::IsResourceExhausted(fetched)) return Overloaded();
  std::string miss = crypto::Sha256(parsed.text);
  const base::MutexLock lock(mutex_);
  if (misses_.size() >= kMaxKeyMisses) misses_.clear();
  if (fetched.ok()) misses_[std::move(miss)] = base::MonotonicNow();
  return BadSignature(fetched);
}

void IssuerKeys::KeepUp(net::Executor& executor) {
  const base::MutexLock lock(mutex_);
  if (keeper_ != nullptr) return;
  keeper_ = &executor;
  FetchWithin(absl::ZeroDuration());
}

// `delay` counts from the last fetch. The timer is the loop's, since any thread may destroy this.
void IssuerKeys::FetchWithin(absl::Duration delay) {
  delay = std::max(fetched_ + delay - base::MonotonicNow(), absl::ZeroDuration());
  keeper_->Post([weak = weak_from_this(), keeper = keeper_, delay, round = ++round_] {
    const auto timer = std::make_shared<std::unique_ptr<net::Executor::Timer>>();
    *timer = keeper->After(delay, [weak, keeper, round, timer] {
      if (const std::shared_ptr<IssuerKeys> self = weak.lock()) self->Fetch(*keeper, round);
    });
  });
}

void IssuerKeys::Fetch(net::Executor& keeper, uint64_t round) {
  {
    const base::MutexLock lock(mutex_);
    if (round != round_) return;
    fetching_ = true;
    fetched_ = base::MonotonicNow();
    for_this_fetch_ = std::exchange(for_next_fetch_, {});
  }
  auto fetch_keys = [self = shared_from_this(), &keeper](const absl::StatusOr<Json>& discovery) {
    if (!discovery.ok()) return self->Finish(discovery.status());
    if (const std::string issuer = StringAt(*discovery, {"issuer"});
        issuer != self->source_.issuer_url) {
      return self->Finish(absl::FailedPreconditionError(
          StrCat("its discovery document has a different issuer: ", Quoted(issuer))));
    }
    const std::string url = StringAt(*discovery, {"jwks_uri"});
    FetchProviderDocument(keeper, self->route(), url, [self, url](const absl::StatusOr<Json>& set) {
      self->Finish(set.ok() ? self->UseKeySet(url, *set) : set.status());
    });
  };
  FetchProviderDocument(keeper, route(), DiscoveryUrlOf(source_), std::move(fetch_keys));
}

// As upstream, the flag alone decides on the algorithms: a key's own "alg" does not narrow them.
absl::Status IssuerKeys::UseKeySet(const std::string& url, const Json& set) {
  auto verifiers = std::make_shared<Verifiers>();
  for (const crypto::PublicKey& key : crypto::ParseKeySet(CopyJsonAs<nlohmann::json>(set))) {
    for (const std::string& algorithm : source_.algorithms) {
      auto signatures = crypto::Signatures::Make(algorithm, {}, key.pem);
      if (signatures.ok()) verifiers->push_back({key.id, *std::move(signatures)});
    }
  }
  if (verifiers->empty()) {
    return absl::FailedPreconditionError(
        StrCat(Quoted(url), " has no key for the algorithms of --api-oidc-signing-algs"));
  }
  const base::MutexLock lock(mutex_);
  verifiers_ = std::move(verifiers);
  return absl::OkStatus();
}

void IssuerKeys::Finish(const absl::Status& status) {
  const base::MutexLock lock(mutex_);
  if (!status.ok() && status != last_fetch_) {
    base::LogError("cannot fetch the keys of the OIDC provider {}, retrying: {}",
                   source_.issuer_url, std::string(status.message()));
  } else if (status.ok() && !last_fetch_.ok()) {
    base::LogInfo("fetched the keys of the OIDC provider {}", source_.issuer_url);
  }
  last_fetch_ = status;
  fetching_ = false;
  for (const FetchWaiter& waiter : std::exchange(for_this_fetch_, {})) waiter.Resume(status);
  if (!for_next_fetch_.empty()) return FetchWithin(kBetweenKeyFetches);
  FetchWithin(status.ok() ? kKeyRefresh : kKeyRetry);
}

}  // namespace pintle::server::kube
