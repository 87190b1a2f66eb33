#include "server/undo/apply/undo_row.h"

namespace pintle::server::undo {

UndoRow UndoRow::Of(const UndoChoice& choice) {
  const bool is_left = !choice.why_left.empty();
  return {.key = choice.life->key,
          .revision = choice.revision,
          .action = is_left              ? UndoAction::kLeave
                    : choice.is_unwanted ? UndoAction::kDelete
                                         : UndoAction::kCreate,
          .note = is_left ? choice.why_left : choice.rest,
          .conflicts = choice.conflicts,
          .is_partial = !choice.rest.empty()};
}

}  // namespace pintle::server::undo
