#include "server/cli/undo/undo_report.h"

#include <array>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/history_output.h"

namespace pintle::server::cli {
namespace {

std::string WordForAction(undo::UndoAction action) {
  constexpr std::array kWords = {"create", "finish", "overwrite", "adopt", "delete",
                                 "keep",   "leave",  "fail",      "skip"};
  return kWords[static_cast<size_t>(action)];
}

}  // namespace

void UndoReport::SetRows(size_t size, std::function<undo::UndoRow(size_t)> row_at) {
  row_at_ = std::move(row_at);
  for (size_t i = 0; i < size; ++i) planned_.push_back(row_at_(i).action);
}

std::string UndoReport::Advice(const undo::UndoRow& row, undo::UndoAction action) const {
  return action == undo::UndoAction::kLeave && row.revision > 0
             ? request_.Restore(row.key, row.revision)
             : "";
}

void UndoReport::PrintPlan() const {
  TableRows cells = {{"ACTION", request_.selection.names_keys() ? "KEY" : "OBJECT", "NOTE"}};
  std::vector<size_t> listed;
  std::map<std::tuple<undo::UndoAction, std::string, std::string>, int64_t> counts;
  for (size_t i = 0; i < planned_.size(); ++i) {
    const undo::UndoRow row = row_at_(i);
    if (!row.group.empty()) {
      ++counts[{row.action, row.group, row.note}];
      continue;
    }
    cells.push_back(
        {WordForAction(row.action), row.label, absl::StrReplaceAll(row.note, {{"\n", " "}})});
    listed.push_back(i);
  }
  for (const auto& [what, count] : counts) {
    const auto& [action, group, note] = what;
    cells.push_back({WordForAction(action), StrCat(group, " (", count, ")"), note});
  }
  const std::string table = Aligned(cells);
  std::string text = heading + "\n";
  size_t line = 0;
  for (const std::string_view each :
       object::Split(planned_.empty() ? std::string_view() : table, '\n')) {
    StrAppend(&text, "\n", each);
    if (line++ == 0 || line - 2 >= listed.size()) continue;
    const undo::UndoRow row = row_at_(listed[line - 2]);
    for (const undo::FieldDifference& field : row.fields) StrAppend(&text, "\n    ", field.Text());
    for (const auto& [path, note] : row.conflicts)
      StrAppend(&text, "\n    ", activity::PrintableWhole(path), ": ", note);
    if (const std::string command = Advice(row, row.action); !command.empty())
      StrAppend(&text, "\n    to restore it anyway, run: ", command);
  }
  Say(text);
}

undo::UndoOutcome UndoReport::Outcome() const {
  undo::UndoOutcome outcome(misses_changes);
  for (size_t i = 0; i < planned_.size(); ++i) outcome.Add(row_at_(i));
  return outcome;
}

// Row by row, because one document of a large plan would take more memory than the plan.
void UndoReport::AddToReport(const absl::Status& error) const {
  StreamReportList("objects", planned_.size(), [this](size_t i) {
    const undo::UndoRow row = row_at_(i);
    nlohmann::json json = JsonOfKey(row.key, request_.selection.keys);
    json.update({{"action", WordForAction(planned_[i])},
                 {"note", row.note},
                 {"reversed", row.is_reversed()}});
    for (const undo::FieldDifference& field : row.fields) json["fields"].push_back(field.ToJson());
    if (!row.conflicts.empty()) json["conflicts"] = row.conflicts;
    if (const std::string command = Advice(row, planned_[i]); !command.empty())
      json["restore"] = command;
    if (!row.result.ok()) json["error"] = std::string(row.result.message());
    return json;
  });
  Report().update({{"heading", heading},
                   {"changed", has_written},
                   {"done", error.ok() && Outcome().is_complete()}});
}

}  // namespace pintle::server::cli
