// `pintle undo` for etcd keys. Each is written only if it is still as the plan found it.
#pragma once

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/cli/past/past_source.h"
#include "server/cli/undo/undo_report.h"

namespace pintle::server::cli {

// Prints the plan. Its steps refer to `live`.
absl::Status PlanKeyUndo(Past& past, const undo::UndoRequest& request, Client& live,
                         UndoReport& report);

}  // namespace pintle::server::cli
