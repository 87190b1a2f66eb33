// The part of NodeRestriction that runs before admission. Pure; any thread.
#pragma once

#include "server/kube/admission/plan_context.h"

namespace pintle::server::kube {

// Refuses a node's patch of another node's Node or pod before it is applied: the errors of a patch
// can quote the stored object, which that node may not read.
Result<Done> CheckNodePatchTarget(const PlanContext& context, const Json& stored);

}  // namespace pintle::server::kube
