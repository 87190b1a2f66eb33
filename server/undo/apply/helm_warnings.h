// Warnings for an undo that reverses what Helm has deployed, but leaves Helm's record. Blocks.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "server/undo/apply/object_plan.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"
#include "server/undo/plan/selector.h"
#include "server/undo/plan/undo_choice.h"

namespace pintle::server::undo {

// One for each release. Its records need not be in the selection, or in the same namespace.
absl::Status WarnOfHelmDeployments(const Past& past, const ObjectDecoder& decoder,
                                   const Selector& selector, const std::vector<UndoChoice>& choices,
                                   ObjectPlan& plan);

}  // namespace pintle::server::undo
