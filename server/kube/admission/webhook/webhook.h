// Webhook: one of a Mutating- or ValidatingWebhookConfiguration: which writes it wants to be asked
// about, and where. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/kube/admission/webhook/callee.h"
#include "server/kube/admission/webhook/write_matcher.h"
#include "server/kube/cel/expression.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

struct Webhook {
  std::string name;  // "validate.example.com"
  Callee callee;
  absl::Duration timeout;
  bool is_required = true;  // failurePolicy: Fail
  bool again = false;       // reinvocationPolicy: IfNeeded
  WriteMatcher matcher;
  std::vector<std::shared_ptr<const CelExpression>> conditions;  // matchConditions

  // Whether all its conditions hold. One that is false decides, even beside one that fails.
  // `request`: what is said of the write beside its objects (admission_review.h).
  absl::StatusOr<bool> MeetsConditions(const VersionedObjects& objects, const Json& request) const;
};

// Those of one configuration, in its order.
std::vector<Webhook> WebhooksOf(const Json& configuration);

}  // namespace pintle::server::kube
