// What admission policies say to a write, in the words of kube-apiserver. An expression that fails
// counts as the policy's failurePolicy says. While a conversion is pending, both functions fail
// and can be run again. Pure; any thread.
#pragma once

#include "server/kube/admission/admission_request.h"
#include "server/kube/admission/policy/policy_set.h"

namespace pintle::server::kube {

Result<Done> RunMutatingPolicies(const PolicySet::List& policies, AdmissionRequest& request);
Result<Done> RunValidatingPolicies(const PolicySet::List& policies, AdmissionRequest& request);

}  // namespace pintle::server::kube
