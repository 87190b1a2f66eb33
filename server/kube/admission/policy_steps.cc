// Admission policies (policies/) among the other steps.
#include "server/kube/admission/policy/policy_review.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {

Result<Done> ApplyMutatingPolicies(AdmissionRequest& request, Json& object) {
  return ChangeByPolicies(request.context, request.view, object, request.old);
}

Result<Done> CheckValidatingPolicies(AdmissionRequest& request, const Json& object) {
  return CheckByPolicies(request.context, request.view, &object, request.old,
                         request.plan.warnings);
}

}  // namespace pintle::server::kube
