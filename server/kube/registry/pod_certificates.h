// The rules for a PodCertificateRequest's status that need the user or the clock. Any thread.
#pragma once

#include "server/kube/admission/plan_context.h"

namespace pintle::server::kube {

// For every update; other kinds pass. Only who may sign for its signer decides on a request.
void CheckPodCertificateDecision(const PlanContext& context, const Json& object, const Json& old,
                                 FieldErrors& errors);

}  // namespace pintle::server::kube
