// RequestAuthenticator: the Authenticator of a façade: a front proxy, client certificates, the
// tokens of a file, bootstrap tokens, those of service accounts and of identity providers, and a
// token webhook, in this order.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/oidc.h"
#include "server/kube/authentication/options.h"
#include "server/kube/authentication/service_account_tokens.h"
#include "server/kube/authentication/static_tokens.h"
#include "server/kube/webhook/review_webhook.h"

namespace pintle::server::kube {

class RequestAuthenticator final : public Authenticator {
 public:
  // `accounts` and `store` outlive this. INVALID_ARGUMENT: an option that cannot be read.
  static absl::StatusOr<std::unique_ptr<RequestAuthenticator>> Create(
      const AuthenticationOptions& options, ServiceAccountTokens& accounts, Store& store,
      std::function<absl::Time()> now);

  void Authenticate(const net::HttpRequest& request, net::Executor& executor, Done done) override;
  void ReviewToken(const std::string& token, std::vector<std::string> audiences,
                   const std::string& client, net::Executor& executor, TokenDone done) override;
  void KeepUp(net::Executor& executor) override;
  absl::Status ReplaceIssuers(const std::vector<OidcOptions>& issuers) override;

 private:
  RequestAuthenticator(StaticTokens tokens, ServiceAccountTokens& accounts, Store& store,
                       std::function<absl::Time()> now)
      : static_tokens_(std::move(tokens)),
        accounts_(accounts),
        store_(store),
        now_(std::move(now)) {}

  Result<UserPtr> UserOfCertificate(const net::ClientCertificate& certificate) const;
  void ReviewBootstrapToken(std::string token, std::vector<std::string> audiences,
                            net::Executor& executor, TokenDone done);

  void ReviewOwnToken(const std::string& token, std::vector<std::string> audiences,
                      const std::string& client, net::Executor& executor, TokenDone done);
  // `refusal`: why no other authenticator took it.
  void AskTokenWebhook(const std::string& token, std::vector<std::string> audiences,
                       const std::string& client, StatusError refusal, net::Executor& executor,
                       TokenDone done);
  std::shared_ptr<OidcTokens> FindProvider(const std::string& issuer);

  const StaticTokens static_tokens_;
  ServiceAccountTokens& accounts_;
  Store& store_;
  const std::function<absl::Time()> now_;
  bool bootstrap_tokens_ = false;
  FrontProxyOptions front_proxy_;
  std::shared_ptr<ReviewWebhook> webhook_;  // null: none
  std::atomic<bool> has_providers_ = false;
  std::vector<std::shared_ptr<OidcTokens>> candidates_;  // ReplaceIssuers's, until they have keys

  base::Mutex mutex_;
  std::vector<std::shared_ptr<OidcTokens>> providers_ ABSL_GUARDED_BY(mutex_);
  net::Executor* keeper_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace pintle::server::kube
