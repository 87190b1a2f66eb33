// UndoRow: what an undo does with one object or key, and what has come of it. A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/undo/history/differences.h"
#include "server/undo/plan/planner.h"

namespace pintle::server::undo {

// Those before kKeep need a write.
enum class UndoAction : uint8_t {
  kCreate,
  kFinish,  // it was created, and still lacks its owners, status or field managers
  kOverwrite,
  kAdopt,  // it exists, and gets an owner back
  kDelete,
  kKeep,   // it exists, and stays as it is
  kLeave,  // it is only named, because the undo should not touch it
  kFail,   // it cannot return
  kSkip,   // it does not exist, and is not to be created
};

// Of one object or key.
struct UndoRow {
  // kCreate, unless the choice is to leave or delete it.
  static UndoRow Of(const UndoChoice& choice);

  bool needs_write() const { return action < UndoAction::kKeep; }
  bool is_reversed() const {
    return !is_partial && result.ok() &&
           (action == UndoAction::kKeep || action == UndoAction::kSkip);
  }
  void AddNote(const std::string& text) { note += (note.empty() ? "" : "; ") + text; }

  std::string key{};
  int64_t revision = 0;                     // for --at, to restore it by its name; 0: there is none
  UndoAction action = UndoAction::kCreate;  // what is still to do
  std::string label{};
  std::string group{};  // not empty: the table only counts it under this name
  std::string note{};
  std::vector<FieldDifference> fields{};
  FieldNotes conflicts{};
  bool is_partial = false;   // some of its selected changes stay
  bool is_unwanted = false;  // the selection has created it
  absl::Status result{};
};

// What all rows of an undo amount to.
class UndoOutcome {
 public:
  // `misses_changes`: the selection may have more than the rows.
  explicit UndoOutcome(bool misses_changes) : misses_changes_(misses_changes) {}

  void Add(const UndoRow& row);
  bool is_complete() const { return unreversed_ == 0 && !misses_changes_; }
  // In these, `writes` says whether the undo has written something.
  // An error if it has written nothing, unless the cluster is already as the undo wants it. So an
  // undo that has reversed everything succeeds again.
  absl::Status CheckReversesSomething(bool writes) const;
  // The last line. `after_writes` follows "Done".
  std::string Summary(bool writes, const std::string& after_writes) const;

 private:
  const bool misses_changes_;
  int64_t unreversed_ = 0;
  bool has_row_as_wanted_ = false;
};

}  // namespace pintle::server::undo
