// OidcTokens: ID tokens of one OpenID Connect provider, and whose they are.
//
// Groups may be a distributed claim (OpenID Connect Core §5.6.2): a second token, fetched from
// where the first says. Owner: shared with the tokens that wait. Threads: any.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "server/kube/authentication/issuer_keys.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class OidcTokens : public std::enable_shared_from_this<OidcTokens> {
 public:
  // INVALID_ARGUMENT: no client ID, and as IssuerKeys::Create. It shares the keys of `previous` if
  // they come from the same place, so that a reload interrupts nobody.
  static absl::StatusOr<std::shared_ptr<OidcTokens>> Create(OidcOptions options,
                                                            std::function<absl::Time()> now,
                                                            const OidcTokens* previous = nullptr);

  const std::string& issuer() const { return options_.issuer_url; }
  bool has_keys() const { return keys_->has_keys(); }
  bool SharesKeysWith(const OidcTokens& other) const { return keys_ == other.keys_; }
  void KeepUp(net::Executor& executor);

  using Verified = absl::AnyInvocable<void(Result<UserPtr>)>;
  void Verify(const TokenPtr& token, const std::string& client, net::Executor& executor,
              Verified done);

 private:
  struct Resolved {
    UserPtr user;
    absl::Time expires;
  };
  struct Pending;

  OidcTokens(OidcOptions options, std::function<absl::Time()> now, std::shared_ptr<IssuerKeys> keys)
      : options_(std::move(options)), now_(std::move(now)), keys_(std::move(keys)) {}

  void ReadClaims(const std::shared_ptr<Pending>& pending);
  void VerifyGroups(const std::shared_ptr<Pending>& pending, const TokenPtr& groups);
  Result<UserPtr> UserWithGroups(const ParsedToken& token, const ParsedToken& groups);
  std::shared_ptr<IssuerKeys> KeysOf(const std::string& issuer);  // null: not an https URL
  UserPtr FindResolved(const ParsedToken& token);

  const OidcOptions options_;
  const std::function<absl::Time()> now_;
  const std::shared_ptr<IssuerKeys> keys_;
  CallShares claim_fetches_{100};

  base::Mutex mutex_;
  net::Executor* keeper_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::map<std::string, std::shared_ptr<IssuerKeys>> claim_issuers_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Resolved> resolved_ ABSL_GUARDED_BY(mutex_);  // by the token's digest
  size_t resolved_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::kube
