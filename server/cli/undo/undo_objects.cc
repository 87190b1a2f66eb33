#include "server/cli/undo/undo_objects.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "object/text.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/terminal_console.h"
#include "server/undo/apply/blockers.h"
#include "server/undo/apply/object_planner.h"
#include "server/undo/apply/object_schedule.h"
#include "server/undo/apply/volume_plan.h"

namespace pintle::server::cli {
namespace {

void WarnOfEndangeredVolumes(const undo::ObjectPlan& objects, const undo::LiveApi& api) {
  for (const auto& [name, volume] : objects.endangered_volumes) {
    PrintWarning(StrCat(
        "the volume ", name, " can still be saved. Its data is deleted after ", volume.claim,
        ", unless its reclaim policy is Retain.\n",
        volume.is_planned ? "The undo begins by setting that. To set it now:" : "Set that now:",
        AdvisedRetain(name, api)));
  }
}

// A failure must not keep the other volumes from being saved, so it is noted in `unsaved`.
Step RetainStep(const std::string& name, const std::string& old_policy, undo::LiveApi& api,
                const std::shared_ptr<std::string>& unsaved) {
  return {StrCat("set the reclaim policy of the volume ", name, " to Retain"),
          [name, old_policy, &api, unsaved] {
            const absl::Status saved = RetainVolume(name, api);
            PrintProgress(saved.ok()
                              ? StrCat("It was ", old_policy, ", and stays Retain after the undo.")
                              : "It is not saved: " + std::string(saved.message()));
            if (!saved.ok()) *unsaved += AdvisedRetain(name, api);
            return absl::OkStatus();
          }};
}

}  // namespace

absl::Status PlanObjectUndo(const std::shared_ptr<undo::ObjectPlan>& objects,
                            absl::Duration timeout, undo::LiveApi& api, UndoReport& report) {
  PINTLE_RETURN_IF_ERROR(PlanObjects(*objects, api));
  WarnOfEndangeredVolumes(*objects, api);
  std::vector<const undo::UndoRow*> rows;
  for (undo::PlannedObject& each : objects->objects) {
    each.label = objects->Label(each.outline());
    rows.push_back(&each);
  }
  report.heading = objects->heading;
  report.misses_changes = objects->misses_changes;
  // The function keeps `objects` alive, which has the rows.
  report.SetRows(rows.size(), [objects, rows](size_t i) { return *rows[i]; });
  report.PrintPlan();
  Plan& plan = report.plan;
  plan.warnings = objects->warnings;
  const auto write = [objects, &api, timeout] {
    return WriteObjects(*objects, {api, TerminalConsole::OfProcess(), undo::SystemClock()},
                        timeout);
  };

  const auto count = std::ranges::count_if(objects->objects, &undo::PlannedObject::needs_write);
  if (count == 0) return write();  // which only checks
  if (const std::string blockers = DescribeBlockers(*objects, api); !blockers.empty())
    Say(blockers + "\n");
  if (std::ranges::count(objects->objects, undo::UndoAction::kCreate,
                         &undo::PlannedObject::action) > 0)
    Say("What cannot return: UIDs, status, Events, ServiceAccount tokens, and whatever "
        "controllers\n"
        "have deleted outside the cluster.\n");
  const auto unsaved = std::make_shared<std::string>();
  for (const auto& [name, volume] : objects->endangered_volumes) {
    if (volume.is_planned) plan.steps.push_back(RetainStep(name, volume.policy, api, unsaved));
  }
  plan.steps.push_back(
      {StrCat("write ", count, count == 1 ? " object" : " objects"), [write, unsaved] {
         PINTLE_RETURN_IF_ERROR(write());
         if (unsaved->empty()) return absl::OkStatus();
         return Obstacle("the objects are written, but a volume's data may still be deleted",
                         "Set its reclaim policy now:" + *unsaved);
       }});
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
