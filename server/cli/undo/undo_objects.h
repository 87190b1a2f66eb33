// `pintle undo` for Kubernetes objects, which are created through the API, with new UIDs. If their
// keys were copied back, the garbage collector would delete their dependents, and the tokens of a
// deleted ServiceAccount would work again.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/cli/undo/http_api.h"
#include "server/undo/apply/object_plan.h"

namespace pintle::server::cli {

// Prints the plan, and waits for nothing. Its steps refer to `api`. `timeout`: for webhooks, and
// for a deletion to end.
absl::Status PlanObjectUndo(const std::shared_ptr<undo::ObjectPlan>& objects,
                            absl::Duration timeout, undo::LiveApi& api, UndoReport& report);

}  // namespace pintle::server::cli
