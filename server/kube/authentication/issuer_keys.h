// IssuerKeys: the signing keys of one OpenID Connect issuer.
//
// They are fetched at the start, every hour, every 10 seconds during an outage, and when none of
// them verifies a token, which then waits for the fetch. An outage is logged, and the old keys stay
// in use. Threads: any; fetching belongs to KeepUp's executor.
// Source: openid.net/specs/openid-connect-discovery-1_0.html
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/authentication/jwt.h"
#include "server/kube/authentication/provider_document.h"
#include "server/kube/webhook/call_shares.h"
#include "server/kube/webhook/waiter.h"

namespace pintle::server::kube {

// A token with the text that it points into.
struct ParsedToken {
  // As large as a request's headers may be: a token can list thousands of groups.
  static constexpr size_t kMaxBytes = size_t{1} << 20;
  // Null: it is none.
  static std::shared_ptr<const ParsedToken> Parse(std::string text);

  std::string text;
  Jwt token{};
};
using TokenPtr = std::shared_ptr<const ParsedToken>;

class IssuerKeys : public std::enable_shared_from_this<IssuerKeys> {
 public:
  struct Source {
    std::string issuer_url;
    std::string discovery_url;  // empty: under the issuer's URL
    std::string ca_file, ca_bundle;
    std::vector<std::string> algorithms;
    net::HttpProxy proxy{};

    bool operator==(const Source&) const = default;
  };

  // INVALID_ARGUMENT: no https URL, an algorithm that is none, no such file.
  static absl::StatusOr<std::shared_ptr<IssuerKeys>> Create(Source source);

  const Source& source() const { return source_; }
  ProviderRoute route() const { return {tls_, source_.proxy}; }
  bool has_keys() { return !verifiers()->empty(); }
  // Only the first call counts. It fetches until this is destroyed.
  void KeepUp(net::Executor& executor);

  // 401, or 429 if `client` has too many tokens waiting. `done` runs at once, or later on the
  // executor's thread.
  using Checked = absl::AnyInvocable<void(Result<Done>)>;
  void CheckSignature(const TokenPtr& token, const std::string& client, net::Executor& executor,
                      Checked done);

 private:
  // One of the issuer's keys with one of the allowed algorithms.
  struct Verifier {
    std::string key_id;
    std::unique_ptr<crypto::Signatures> signatures;
  };
  using Verifiers = std::vector<Verifier>;
  using FetchWaiter = Waiter<absl::Status>;

  IssuerKeys(Source source, std::shared_ptr<net::TlsPolicy> tls)
      : source_(std::move(source)), tls_(std::move(tls)) {}

  static bool IsSigned(const ParsedToken& parsed, const Verifiers& verifiers);
  std::shared_ptr<const Verifiers> verifiers();
  Result<Done> CheckAfterFetch(const ParsedToken& parsed, const absl::Status& fetched);
  void FetchWithin(absl::Duration delay) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Fetch(net::Executor& keeper, uint64_t round);
  absl::Status UseKeySet(const std::string& url, const Json& set);
  void Finish(const absl::Status& status);

  const Source source_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  CallShares waiting_shares_{500};

  base::Mutex mutex_;
  net::Executor* keeper_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::shared_ptr<const Verifiers> verifiers_ ABSL_GUARDED_BY(mutex_) =
      std::make_shared<const Verifiers>();
  absl::Status last_fetch_ ABSL_GUARDED_BY(mutex_);
  absl::Time fetched_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  uint64_t round_ ABSL_GUARDED_BY(mutex_) = 0;  // of the timer that counts
  bool fetching_ ABSL_GUARDED_BY(mutex_) = false;
  // A fetch that began before a token came may lack its key.
  std::vector<FetchWaiter> for_this_fetch_ ABSL_GUARDED_BY(mutex_), for_next_fetch_
      ABSL_GUARDED_BY(mutex_);
  // The tokens that a fetch has not helped, and when. Not their key IDs: a forged token must not
  // keep a new key out.
  absl::flat_hash_map<std::string, absl::Time> misses_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
