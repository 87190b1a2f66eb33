// `pintle undo` for etcd keys: the table and the steps of its plan.
#pragma once

#include "absl/status/status.h"
#include "server/cli/undo/undo_report.h"
#include "server/undo/apply/live_store.h"
#include "server/undo/history/past.h"

namespace pintle::server::cli {

// Prints the plan. Its steps refer to `live`.
absl::Status PlanKeyUndo(undo::Past& past, const undo::UndoRequest& request, undo::LiveStore& live,
                         UndoReport& report);

}  // namespace pintle::server::cli
