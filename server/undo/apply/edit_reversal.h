// Reverses the selected edits in an object as it is now. The plan shows the result, and the writer
// computes it again for each attempt, so that it keeps what others write in between. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include "server/undo/apply/object_plan.h"

namespace pintle::server::undo {

// `live` with the fields reversed in which the planned object differs from its basis. It adds the
// conflicts to `planned`.
nlohmann::json WithEditsReversed(PlannedObject& planned, nlohmann::json live,
                                 const UndoRequest& request);

}  // namespace pintle::server::undo
