// --only and --exclude of `pintle undo`. A pattern also covers the dependents and contents of what
// it matches. Pure.
#pragma once

#include "absl/status/status.h"
#include "server/undo/plan/cascade.h"
#include "server/undo/plan/planner.h"

namespace pintle::server::undo {

// --only keeps the namespaces, CRDs and guards that its objects need. NOT_FOUND: it matches
// nothing.
absl::Status Narrow(const UndoRequest& request, const Cascade& cascade,
                    std::vector<UndoChoice>& choices, std::vector<std::string>& warnings);

// As TYPE/NAME.
bool IsNamedByOnly(const UndoRequest& request, const std::string& key);

}  // namespace pintle::server::undo
