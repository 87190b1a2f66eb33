// UndoReport: the plan of an undo and its result, as a table and as JSON.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/core/plan.h"
#include "server/undo/apply/undo_row.h"

namespace pintle::server::cli {

class UndoReport {
 public:
  explicit UndoReport(const undo::UndoRequest& request) : request_(request) {}

  // Takes the rows' actions as the plan. They must be in `storage`.
  void SetRows(std::vector<const undo::UndoRow*> rows, std::shared_ptr<const void> storage);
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
  std::string Advice(const undo::UndoRow& row, undo::UndoAction action) const;
  int64_t CountUnreversed() const;

  const undo::UndoRequest& request_;
  std::vector<const undo::UndoRow*> rows_;
  std::vector<undo::UndoAction> planned_;
  std::shared_ptr<const void> storage_;
};

}  // namespace pintle::server::cli
