// OidcTokens: ID tokens of an OpenID Connect provider, and whose they are.
//
// The provider's keys are fetched at the start, every hour, every 10 seconds during an outage, and
// when no known key verifies a token. Such a token waits for the fetch. An outage is logged, and
// the old keys stay in use. Threads: any; fetching belongs to KeepUp's executor.
// Source: openid.net/specs/openid-connect-discovery-1_0.html
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "server/crypto/signed_token.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class OidcTokens {
 public:
  // As large as a request's headers may be: a token can list thousands of groups.
  static constexpr size_t kMaxTokenBytes = size_t{1} << 20;

  // INVALID_ARGUMENT: no https URL, no client id, an algorithm that is none, no such file.
  static absl::StatusOr<std::unique_ptr<OidcTokens>> Create(OidcOptions options,
                                                            std::function<absl::Time()> now);

  bool Concerns(const crypto::SignedToken& token) const;
  using Done = absl::AnyInvocable<void(Result<UserPtr>)>;
  void Verify(std::string token, net::Executor& executor, Done done);
  void KeepUp(net::Executor& executor);

  // What a token with a good signature says of its user; 401 when it is not for us, or is over.
  // For tests, too.
  Result<UserPtr> UserOf(const crypto::SignedToken& token) const;

 private:
  // One of the provider's keys with one of the allowed algorithms.
  struct Verifier {
    std::string key_id;
    std::unique_ptr<crypto::Signatures> signatures;
  };
  using Verifiers = std::vector<Verifier>;
  struct Waiting {
    std::string token;
    std::shared_ptr<net::Executor> executor;
    Done done;
  };
  OidcTokens(OidcOptions options, std::function<absl::Time()> now,
             std::shared_ptr<net::TlsPolicy> tls)
      : options_(std::move(options)), now_(std::move(now)), tls_(std::move(tls)) {}

  std::shared_ptr<const Verifiers> verifiers();
  static bool IsSigned(const crypto::SignedToken& token, const Verifiers& verifiers);
  void Fetch();  // the rest on the keeper's thread
  absl::Status UseKeySet(const std::string& url, const Json& set);
  void Finish(const absl::Status& status);

  const OidcOptions options_;
  const std::function<absl::Time()> now_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  std::unique_ptr<net::Executor::Timer> timer_;
  absl::Status last_fetch_;

  std::mutex mutex_;  // guards the rest
  std::shared_ptr<const Verifiers> verifiers_ = std::make_shared<const Verifiers>();
  std::vector<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  net::Executor* keeper_ = nullptr;
  bool fetching_ = false;
  absl::Time fetched_ = absl::InfinitePast();
};

}  // namespace pintle::server::kube
