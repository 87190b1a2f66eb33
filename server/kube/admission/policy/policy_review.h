// What admission policies say to a write: steps of a plan (plans.h), in the words of
// kube-apiserver. An expression that fails counts as the policy's failurePolicy says. Pure; any
// thread.
#pragma once

#include <string>
#include <vector>

#include "kv/read_view.h"
#include "server/kube/registry/plans.h"

namespace pintle::server::kube {

// False: no policy is for writes of this kind.
bool PoliciesMayConcern(const PlanContext& context);

// `object`: null: a delete. `old`: null: a create.
Result<Done> CheckByPolicies(const PlanContext& context, const kv::ReadView& view,
                             const Json* object, const Json* old,
                             std::vector<std::string>& warnings);

Result<Done> ChangeByPolicies(const PlanContext& context, const kv::ReadView& view, Json& object,
                              const Json* old);

}  // namespace pintle::server::kube
