// WebhookAuthorizer: decides by sending a SubjectAccessReview. Threads: any.
#pragma once

#include <functional>

#include "server/kube/authorization/authorization_config.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/webhook/review_webhook.h"

namespace pintle::server::kube {

// In v1, with every field, so that expressions need no has().
Json AccessReviewSpecOf(const Attributes& wanted);

class WebhookAuthorizer {
 public:
  WebhookAuthorizer(const AuthorizerOptions& options, std::function<absl::Time()> now);

  // From the match conditions and the cache; otherwise the decision is open.
  Decision Authorize(const Attributes& wanted);
  void Ask(const Attributes& wanted, net::Executor& executor, Authorizer::Decided done);

 private:
  Json InWebhookVersion(Json spec) const;

  const AuthorizerOptions options_;
  const std::shared_ptr<ReviewWebhook> webhook_;
};

}  // namespace pintle::server::kube
