// AdmissionReview: the question to a webhook and its answer, as documents. Pure; any thread.
// Source: kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers
#pragma once

#include <string>
#include <variant>

#include "object/model/kinds/status_error.h"
#include "server/kube/admission/webhook/webhook.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

// What is said of a write beside its objects: user, operation, names.
Json RequestOf(const AdmissionRequest& request, const MatchedVersion& matched);
// The same as the text of an AdmissionReview, objects included.
std::string ReviewOf(const Webhook& hook, const Json& request, const VersionedObjects& objects,
                     const std::string& uid);

struct Verdict {
  Json patch;  // operations of a JSON patch; null: none
};
// Refusals are worded as kube-apiserver words them. What is no answer is a plain text, for whoever
// decides what a failure means.
struct BrokenAnswer {
  std::string why;
};
std::variant<Verdict, StatusError, BrokenAnswer> VerdictOf(const Webhook& hook, bool is_mutating,
                                                           const Json& answer,
                                                           const std::string& uid);

}  // namespace pintle::server::kube
