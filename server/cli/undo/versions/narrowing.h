// --only and --exclude of `pintle undo`. A pattern also covers the dependents and contents of what
// it matches. Pure.
#pragma once

#include "absl/status/status.h"
#include "server/cli/undo/versions/choices.h"
#include "server/cli/undo/versions/dependencies.h"

namespace pintle::server::cli {

// --only keeps the namespaces and CRDs that its objects need. NOT_FOUND: it matches nothing.
absl::Status Narrow(const UndoRequest& request, const Cascade& cascade, UndoChoices& choices);

}  // namespace pintle::server::cli
