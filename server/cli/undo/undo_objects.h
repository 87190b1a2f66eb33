// `pintle undo` for Kubernetes objects, which are created through the API, with new UIDs. If their
// keys were copied back, the garbage collector would delete their dependents, and the tokens of a
// deleted ServiceAccount would work again.
#pragma once

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/core/plan.h"
#include "server/cli/undo/live_api.h"
#include "server/cli/undo/versions/past_objects.h"

namespace pintle::server::cli {

struct ApplyOptions {
  bool overwrites = false;
  absl::Duration patience;  // for webhooks, and for a deletion to end
};

// Prints the plan, and waits for nothing. Its steps refer to `api`.
absl::StatusOr<Plan> PlanObjectUndo(const PastObjects& past, const ApplyOptions& options,
                                    LiveApi& api);

}  // namespace pintle::server::cli
