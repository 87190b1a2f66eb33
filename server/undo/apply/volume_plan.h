// Whether a PersistentVolumeClaim gets its data back, and the writes to its volume. Blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/undo/apply/console.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// May add volumes to the plan. Changes nothing in the cluster.
void PlanVolumes(ObjectPlan& plan, LiveApi& api);

// For a claim whose name an empty one has taken.
std::string RebindingAdvice(const PlannedObject& claim, const ObjectPlan& plan);

// A line with the command that does what RetainVolume does.
std::string AdvisedRetain(const std::string& name, const LiveApi& api);
absl::Status RetainVolume(const std::string& name, LiveApi& api);

// Just before the claim is created: frees its volume of the old UID, or warns that it is lost.
absl::Status PrepareVolumeOf(PlannedObject& claim, const ObjectPlan& plan, LiveApi& api,
                             Console& console);

}  // namespace pintle::server::undo
