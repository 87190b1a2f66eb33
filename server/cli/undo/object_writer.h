// Carries out an ObjectPlan. Blocks.
//
// An object is created with the annotation kUndoPending. One patch then gives it its owners and
// field managers, and removes that, so a repeated run knows what is left to do.
#pragma once

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/cli/undo/object_plan.h"

namespace pintle::server::cli {

// Goes on after a failure, and names all at the end. What a webhook may have failed is tried again,
// until nothing has succeeded for `patience`: its server may be among the objects.
absl::Status WriteObjects(ObjectPlan& plan, LiveApi& api, absl::Duration patience);

}  // namespace pintle::server::cli
