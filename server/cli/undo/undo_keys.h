// `pintle undo` for etcd keys. Each is put only if it is still as the plan found it.
#pragma once

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"
#include "server/cli/core/plan.h"
#include "server/cli/past/past.h"
#include "server/cli/undo/undo_request.h"

namespace pintle::server::cli {

// Prints the plan. Its steps refer to `live`.
absl::StatusOr<Plan> PlanKeyUndo(Past& past, const UndoRequest& request, Client& live);

}  // namespace pintle::server::cli
