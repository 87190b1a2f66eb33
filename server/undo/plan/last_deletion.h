// The search for the last deletion of a target, for an undo that names neither a moment nor a
// window. Blocks.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/past.h"
#include "server/undo/plan/undo_request.h"

namespace pintle::server::undo {

// Returns the last revision before that deletion began. If the past is a backup that still has the
// target, that is `newest`, the backup's own. `decoder` is null for plain keys.
absl::StatusOr<int64_t> RevisionBeforeLastDeletion(const Past& past, const UndoRequest& request,
                                                   const ObjectDecoder* decoder, int64_t newest);

}  // namespace pintle::server::undo
