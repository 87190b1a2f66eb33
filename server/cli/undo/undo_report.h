// UndoReport: the plan of an undo and its result, as a table and as JSON.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/core/plan.h"
#include "server/undo/apply/undo_row.h"

namespace pintle::server::cli {

class UndoReport {
 public:
  explicit UndoReport(const undo::UndoRequest& request) : request_(request) {}

  // Takes the rows' present actions as the plan. `row_at` also gives their later states.
  void SetRows(size_t size, std::function<undo::UndoRow(size_t)> row_at);
  void PrintPlan() const;
  undo::UndoOutcome Outcome() const;
  // docs/formats/json-output.md describes the fields. `error`: of the whole command.
  void AddToReport(const absl::Status& error) const;

  std::string heading;
  Plan plan;
  bool has_written = false;
  bool misses_changes = false;  // the selection may have more than the rows

 private:
  std::string Advice(const undo::UndoRow& row, undo::UndoAction action) const;

  const undo::UndoRequest& request_;
  std::function<undo::UndoRow(size_t)> row_at_;
  std::vector<undo::UndoAction> planned_;
};

}  // namespace pintle::server::cli
