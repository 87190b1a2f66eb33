// The order of authorizers, from --authorization-mode or an AuthorizationConfiguration file.
// Values.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/review_webhook_options.h"

namespace pintle::model::cel {
class Program;
}

namespace pintle::server::kube {

struct AuthorizerOptions {
  enum class Type { kNode, kRbac, kWebhook, kAlwaysAllow, kAlwaysDeny };
  Type type;

  ReviewWebhookOptions webhook{};
  bool denies_on_failure = false;
  std::vector<std::shared_ptr<const model::cel::Program>> match_conditions{};
};

// "Node", "RBAC", "Webhook", "AlwaysAllow" or "AlwaysDeny".
absl::StatusOr<AuthorizerOptions::Type> ParseAuthorizerType(const std::string& name);
absl::StatusOr<std::vector<AuthorizerOptions>> ReadAuthorizationConfig(const ConfigFile& origin);

}  // namespace pintle::server::kube
