#include "server/undo/apply/undo_row.h"

#include "base/advice.h"
#include "object/text.h"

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
          .is_partial = !choice.rest.empty(),
          .is_unwanted = choice.is_unwanted};
}

void UndoOutcome::Add(const UndoRow& row) {
  unreversed_ += row.is_reversed() ? 0 : 1;
  has_row_as_wanted_ |= row.is_reversed() && (row.action == UndoAction::kKeep || row.is_unwanted);
}

absl::Status UndoOutcome::CheckReversesSomething(bool writes) const {
  if (writes || (is_complete() && has_row_as_wanted_)) return absl::OkStatus();
  return base::Obstacle(
      "nothing is reversed",
      "The plan or a warning says why, and how to reverse it anyway where that is possible.");
}

std::string UndoOutcome::Summary(bool writes, const std::string& after_writes) const {
  std::string begin = writes ? "The plan is carried out." : "There is nothing to restore.";
  if (unreversed_ > 0)
    return StrCat(begin, " Not all is reversed: the plan says what stays of ", unreversed_,
                  unreversed_ == 1 ? " change." : " changes.");
  if (misses_changes_) return begin + " Not all may be reversed: see the warnings.";
  return writes ? "Done. " + after_writes : begin;
}

}  // namespace pintle::server::undo
