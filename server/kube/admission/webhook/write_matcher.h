// WriteMatcher: which writes a webhook or an admission policy is for. Immutable; any thread.
#pragma once

#include <optional>

#include "server/kube/admission/matched_version.h"

namespace pintle::server::kube {

struct WriteMatcher {
  Json rules, excluded;  // lists of RuleWithOperations
  Json namespace_selector, object_selector;
  bool wants_other_versions = true;  // matchPolicy: Equivalent
  bool needs_rules = true;           // false: without rules it is for every write

  // Of a webhook.
  static WriteMatcher OfWebhook(const Json& webhook);
  // Of what policies and their bindings have: matchConstraints, matchResources.
  static WriteMatcher OfMatchResources(const Json& match);

  // The version in which it wants to see the request; nothing: it is not for this request.
  Result<std::optional<MatchedVersion>> Match(AdmissionRequest& request) const;
  // Whether it can match at all, before the objects are known.
  bool MayMatch(const RequestInfo& info) const;
};

}  // namespace pintle::server::kube
