// `pintle undo` for Kubernetes objects, which are created through the API, with new UIDs. If their
// keys were copied back, the garbage collector would delete their dependents, and the tokens of a
// deleted ServiceAccount would work again.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/core/plan.h"
#include "server/cli/undo/deletion.h"
#include "server/cli/undo/live_api.h"

namespace pintle::server::cli {

// Prints the plan. Its steps refer to `api`.
absl::StatusOr<Plan> PlanObjectUndo(Past& past, const UndoRequest& request,
                                    const ObjectDecoder& decoder, LiveApi& api);

}  // namespace pintle::server::cli
