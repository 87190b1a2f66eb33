// Webhook: one of a Mutating- or ValidatingWebhookConfiguration: which writes it wants to be asked
// about, and where. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "object/model/kinds/apiserver/admission_expressions.h"
#include "object/model/kinds/resource.h"
#include "server/kube/admission/webhook/write_matcher.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

struct Webhook {
  std::string name;           // "validate.example.com"
  std::string configuration;  // its name
  Callee callee;
  absl::Duration timeout;
  bool again = false;  // reinvocationPolicy: IfNeeded
  WriteMatcher matcher;
  std::vector<AdmissionExpression> conditions;  // matchConditions
  std::string review_version = "v1";
};

// Those of one configuration, in its order.
std::vector<Webhook> WebhooksOf(const Json& configuration);

}  // namespace pintle::server::kube
