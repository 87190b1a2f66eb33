// Workloads do not return as they were: their progress is in their status and their pods.
#pragma once

#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// For an object that will be created: keeps it from repeating work or finishing a rollout, or says
// that it will.
void PlanWorkload(PlannedObject& planned, ObjectPlan& plan, const LiveApi& api);

}  // namespace pintle::server::undo
