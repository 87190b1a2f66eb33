// A policy can put its params into its messages, so whoever chooses them must be allowed to read
// them. Any thread.
#pragma once

#include "server/kube/admission/plan_context.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// 422 for an admission policy or binding that names params which its writer may not read. Other
// kinds pass. `old`: what it is to replace, or null.
Result<Done> CheckParamAccess(const PlanContext& context, const StoreView& view, const Json& object,
                              const Json* old);

}  // namespace pintle::server::kube
