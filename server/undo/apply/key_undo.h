// The undo of plain keys. Each is written only if it is still as the plan has found it. Blocks.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "server/undo/apply/console.h"
#include "server/undo/apply/key_plan.h"
#include "server/undo/apply/live_store.h"
#include "server/undo/history/past.h"
#include "server/undo/plan/key_parts.h"

namespace pintle::server::undo {

// It changes nothing. `request` has a target that names keys.
absl::Status PlanKeys(Past& past, const UndoRequest& request, LiveStore& live, KeyPlan& plan,
                      size_t keys_per_part = kKeysPerPart);

// Makes either the plan's puts or its deletions. ABORTED: some keys were written meanwhile, and
// only the others are restored.
absl::Status WriteKeys(KeyPlan& plan, bool deletes, LiveStore& live, Console& console);

}  // namespace pintle::server::undo
