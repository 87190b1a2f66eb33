// Carries out an ObjectPlan in passes: when each object is tried, and when it is given up. Blocks.
#pragma once

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/undo/apply/console.h"
#include "server/undo/apply/live_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// OK only if all planned objects are then found in the cluster. It continues after a failure, and
// names all at the end. It waits for deletions and webhooks until nothing has succeeded for
// `patience`.
absl::Status WriteObjects(ObjectPlan& plan, LiveApi& api, Console& console,
                          absl::Duration patience);

}  // namespace pintle::server::undo
