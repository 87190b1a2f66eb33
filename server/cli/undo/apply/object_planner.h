// Decides how past objects return, by a look at the live cluster. Blocks, but waits for nothing and
// changes nothing.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/undo/live_api.h"
#include "server/cli/undo/object_plan.h"
#include "server/cli/undo/versions/past_objects.h"

namespace pintle::server::cli {

// Trouble with one object is part of the plan, and no error.
absl::StatusOr<ObjectPlan> PlanObjects(const PastObjects& past, LiveApi& api, bool overwrites);

}  // namespace pintle::server::cli
