// Puts the planner's choices for Kubernetes objects into an ObjectPlan. Blocks.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/past/object_decoder.h"
#include "server/cli/past/past.h"
#include "server/cli/undo/live_api.h"
#include "server/cli/undo/object_plan.h"

namespace pintle::server::cli {

// False: the selected changes are all of plain keys. It fails if the objects belong to another
// cluster than that of `api`, or if the named one or a guard cannot be read.
absl::StatusOr<bool> AddPastObjects(Past& past, const ObjectDecoder& decoder, LiveApi& api,
                                    ObjectPlan& plan, UndoReport& report);

}  // namespace pintle::server::cli
