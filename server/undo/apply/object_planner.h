// Decides how past objects return, by a look at the live cluster. Blocks, but waits for nothing and
// changes nothing.
#pragma once

#include "absl/status/status.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// Trouble with one object is part of the plan, and no error.
absl::Status PlanObjects(ObjectPlan& plan, LiveApi& api);

}  // namespace pintle::server::undo
