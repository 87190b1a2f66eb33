// Escalation: nobody gives away rights that he does not have. Pure but for the questions that are
// asked of the authorizer; any thread.
#pragma once

#include <string>

#include "server/kube/admission/plan_context.h"

namespace pintle::server::kube {

// 403 for a role, or a binding to one, that gives more than its writer may do himself, unless he
// may "escalate" such roles, or "bind" that one. `old`: what it is to replace, or null. What the
// server writes itself passes.
Result<Done> CheckGrant(const PlanContext& context, const Json& object, const Json* old);

// 403 for a PUT or an apply that creates, unless its sender may "create", too.
Result<Done> CheckMayCreate(const PlanContext& context, const std::string& name);

}  // namespace pintle::server::kube
