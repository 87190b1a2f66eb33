#include "server/cli/undo/undo_keys.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/cli/undo/terminal_console.h"
#include "server/undo/apply/key_undo.h"

namespace pintle::server::cli {
namespace {

using undo::UndoAction;

// The rows by action. The table lists the first few of each, and only counts the others.
void SetKeyRows(const std::shared_ptr<const undo::KeyPlan>& keys, UndoReport& report) {
  constexpr size_t kMaxListedPerAction = 20;
  std::vector<uint32_t> order(keys->size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&keys](uint32_t i) { return keys->ActionAt(i); });
  std::vector<bool> is_listed(order.size());
  for (size_t i = 0; i < order.size(); ++i) {
    const UndoAction action = keys->ActionAt(order[i]);
    is_listed[i] = action == UndoAction::kLeave || i < kMaxListedPerAction ||
                   keys->ActionAt(order[i - kMaxListedPerAction]) != action;
  }
  report.SetRows(keys->size(),
                 [keys, order = std::move(order), is_listed = std::move(is_listed)](size_t i) {
                   undo::UndoRow row = keys->RowAt(order[i]);
                   if (is_listed[i]) {
                     row.label = activity::Printable(row.key);
                   } else {
                     row.group = "other keys";
                   }
                   return row;
                 });
}

}  // namespace

absl::Status PlanKeyUndo(undo::Past& past, const undo::UndoRequest& request, undo::LiveStore& live,
                         UndoReport& report) {
  const auto keys = std::make_shared<undo::KeyPlan>();
  PINTLE_RETURN_IF_ERROR(PlanKeys(past, request, live, *keys));
  report.heading = keys->heading;
  report.misses_changes = keys->misses_changes;
  report.plan.warnings = keys->warnings;
  SetKeyRows(keys, report);
  report.PrintPlan();
  std::map<bool, int64_t> counts;  // by whether they delete, so the puts come first
  for (size_t i = 0; i < keys->size(); ++i) {
    if (keys->ActionAt(i) < UndoAction::kKeep) ++counts[keys->ActionAt(i) == UndoAction::kDelete];
  }
  for (const auto& [deletes, count] : counts) {
    report.plan.steps.push_back(
        {StrCat(deletes ? "delete " : "put ", count, count == 1 ? " key" : " keys"),
         [keys, &live, which = deletes] {
           return WriteKeys(*keys, which, live, TerminalConsole::OfProcess());
         }});
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
