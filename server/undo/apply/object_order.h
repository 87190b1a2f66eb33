// The order in which objects return: limits and policies before what they govern. Blocks.
#pragma once

#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// Gives each object its stage, and sorts them. Within a stage, owners come first.
void OrderObjects(ObjectPlan& plan, LiveApi& api);

}  // namespace pintle::server::undo
