// UndoRow: what an undo does with one object or key, and what has come of it. A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/undo/history/differences.h"
#include "server/undo/plan/planner.h"

namespace pintle::server::undo {

// kAdopt: it exists, and gets an owner back. kLeave: it is only named. kFail: it cannot return.
enum class UndoAction : uint8_t {
  kCreate,
  kFinish,
  kOverwrite,
  kAdopt,
  kDelete,
  kKeep,
  kLeave,
  kFail,
  kSkip
};

// Of one object or key.
struct UndoRow {
  // kCreate, unless the choice is to leave or delete it.
  static UndoRow Of(const UndoChoice& choice);

  bool needs_write() const { return action < UndoAction::kKeep; }
  void AddNote(const std::string& text) { note += (note.empty() ? "" : "; ") + text; }

  std::string key{};
  int64_t revision = 0;                     // for --at, to restore it by its name; 0: there is none
  UndoAction action = UndoAction::kCreate;  // what is still to do
  std::string label{};
  std::string group{};  // not empty: the table only counts it under this name
  std::string note{};
  std::vector<FieldDifference> fields{};
  FieldNotes conflicts{};
  bool is_partial = false;  // some of its selected changes stay
  absl::Status result{};
};

}  // namespace pintle::server::undo
