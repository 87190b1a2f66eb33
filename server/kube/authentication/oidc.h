// OidcTokens: ID tokens of an OpenID Connect provider, and whose they are.
//
// The provider's keys are fetched over HTTPS when the façade starts, every hour, and when a token
// names a key that is not known yet; no redirect is followed. A token that comes while they are
// fetched waits for them. Threads: any; fetching belongs to KeepUp's executor.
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
#include "net/client/http_client.h"
#include "server/crypto/public_keys.h"
#include "server/crypto/signed_token.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class OidcTokens {
 public:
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
  struct Waiting {
    std::string token;
    net::Executor* executor;
    Done done;
  };
  OidcTokens(OidcOptions options, std::function<absl::Time()> now,
             std::shared_ptr<net::TlsPolicy> tls)
      : options_(std::move(options)), now_(std::move(now)), tls_(std::move(tls)) {}

  // Nothing: none of the keys that are known made it.
  bool IsSigned(const crypto::SignedToken& token);
  void Fetch();  // the rest on the keeper's thread
  void Get(const std::string& url, absl::AnyInvocable<void(const Json&)> then);
  void Finish();

  const OidcOptions options_;
  const std::function<absl::Time()> now_;
  const std::shared_ptr<net::TlsPolicy> tls_;
  std::mutex mutex_;  // guards keys_, waiting_, keeper_, fetched_
  std::vector<crypto::PublicKey> keys_;
  std::vector<Waiting> waiting_;
  net::Executor* keeper_ = nullptr;
  absl::Time fetched_ = absl::InfinitePast();
  std::unique_ptr<net::Executor::Timer> timer_;
  std::unique_ptr<net::HttpClient> client_;
  std::unique_ptr<net::HttpClient::Handle> request_;
};

}  // namespace pintle::server::kube
