// The error of an undo that could not restore some objects, with advice on each cause. Blocks.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// ABORTED, with the result of each of `failed`. OK if there are none.
absl::Status ReportFailures(const std::vector<const PlannedObject*>& failed, const ObjectPlan& plan,
                            LiveApi& api);

}  // namespace pintle::server::undo
