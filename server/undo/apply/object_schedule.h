// Carries out an ObjectPlan: when each object is tried, and when it is given up. Blocks.
//
// It goes over the plan in passes, since an object that fails may succeed once a later one exists.
// A pass takes the objects in batches. The objects of a batch have the same stage and the same
// depth below their owners, so none of them depends on another, and they are written at once.
#pragma once

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/undo/apply/object_plan.h"
#include "server/undo/apply/object_writer.h"

namespace pintle::server::undo {

// OK only if all planned objects are then found in the cluster. It continues after a failure, and
// names all at the end. It waits for deletions and webhooks until nothing has succeeded for
// `timeout`.
absl::Status WriteObjects(ObjectPlan& plan, const WriteDependencies& deps, absl::Duration timeout);

}  // namespace pintle::server::undo
