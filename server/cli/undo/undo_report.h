// UndoReport: the plan of an undo and its result, as a table and as JSON.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/core/plan.h"
#include "server/cli/past/differences.h"
#include "server/cli/undo/plan/planner.h"

namespace pintle::server::cli {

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

class UndoReport {
 public:
  explicit UndoReport(const UndoRequest& request) : request_(request) {}

  // Takes the rows' actions as the plan. They must be in `storage`.
  void SetRows(std::vector<const UndoRow*> rows, std::shared_ptr<const void> storage);
  void PrintPlan() const;
  // The last line, after a run without an error.
  std::string Summary(const std::string& after_writes) const;
  // docs/formats/json-output.md describes the fields. `error`: of the whole command.
  void AddToReport(const absl::Status& error) const;

  std::string heading;
  Plan plan;
  bool has_written = false;
  bool misses_changes = false;  // the selection may have more than the rows

 private:
  std::string Advice(const UndoRow& row, UndoAction action) const;
  int64_t CountUnreversed() const;

  const UndoRequest& request_;
  std::vector<const UndoRow*> rows_;
  std::vector<UndoAction> planned_;
  std::shared_ptr<const void> storage_;
};

}  // namespace pintle::server::cli
