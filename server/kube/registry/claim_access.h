// The parts of a ResourceClaim's status have permissions of their own, so that a driver can neither
// bind claims nor speak for another driver's devices. Any thread.
#pragma once

#include "server/kube/admission/plan_context.h"

namespace pintle::server::kube {

// Adds an error for each part that has changed without its permission. Other writes pass.
void CheckClaimStatusAccess(const PlanContext& context, const Json& object, const Json& old,
                            FieldErrors& errors);

}  // namespace pintle::server::kube
