// WebhookAuthorizer: decides by sending a SubjectAccessReview. Threads: any.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "server/kube/authorization/authorization_config.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/needs.h"
#include "server/kube/webhook/review_webhook.h"

namespace pintle::server::kube {

class WebhookAuthorizer;

// A question of one request, which keeps the response even if the cache does not.
struct WebhookReview {
  std::shared_ptr<WebhookAuthorizer> webhook;
  Attributes wanted;
  std::optional<Decision> decision{};
};

class WebhookAuthorizer : public std::enable_shared_from_this<WebhookAuthorizer> {
 public:
  WebhookAuthorizer(const AuthorizerOptions& options, std::function<absl::Time()> now);

  // From the match conditions and the cache; otherwise the decision is open, and a need.
  Decision Authorize(const Attributes& wanted);
  // Fills in its decision. 429: this member lacks the capacity to ask.
  void Ask(const std::shared_ptr<WebhookReview>& review, net::Executor& executor,
           absl::AnyInvocable<void(Result<Done>)> done);

 private:
  Json InWebhookVersion(Json spec) const;

  const AuthorizerOptions options_;
  const std::shared_ptr<ReviewWebhook> webhook_;
};

}  // namespace pintle::server::kube
