// Puts the planner's choices for Kubernetes objects into an ObjectPlan. Blocks.
#pragma once

#include "absl/status/statusor.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"

namespace pintle::server::undo {

// False: the selected changes are all of plain keys. It fails if the objects belong to another
// cluster than that of `api`, or if the named one or a guard cannot be read.
absl::StatusOr<bool> AddPastObjects(Past& past, const ObjectDecoder& decoder, LiveApi& api,
                                    ObjectPlan& plan);

}  // namespace pintle::server::undo
