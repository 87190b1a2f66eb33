// The ResourceQuota plug-in's limitedResources. Pure; any thread.
#pragma once

#include <vector>

#include "server/kube/admission/plan_context.h"
#include "server/kube/admission/quota/quota_usage.h"

namespace pintle::server::kube {

// Rejects a write that uses more of something limited that none of the namespace's `quotas` covers.
// `old` is null for a create.
Result<Done> CheckLimitedResources(const PlanContext& context, UsageContext& usage_context,
                                   const std::vector<Stored>& quotas, const Json* old,
                                   const Json& object);

}  // namespace pintle::server::kube
