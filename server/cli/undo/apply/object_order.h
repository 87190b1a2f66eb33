// The order in which objects return: limits and policies before what they govern. Blocks.
#pragma once

#include "server/cli/undo/live_api.h"
#include "server/cli/undo/object_plan.h"

namespace pintle::server::cli {

// Gives each object its stage, and sorts them. Within a stage, owners come first.
void OrderObjects(ObjectPlan& plan, LiveApi& api);

}  // namespace pintle::server::cli
