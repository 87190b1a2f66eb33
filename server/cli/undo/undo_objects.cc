#include "server/cli/undo/undo_objects.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "object/text.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/apply/blockers.h"
#include "server/cli/undo/apply/object_planner.h"
#include "server/cli/undo/apply/object_schedule.h"
#include "server/cli/undo/apply/volume_plan.h"

namespace pintle::server::cli {
namespace {

void WarnOfEndangeredVolumes(const ObjectPlan& objects, const LiveApi& api) {
  for (const auto& [name, volume] : objects.endangered_volumes) {
    Say(StrCat(
        "warning: the volume ", name, " can still be saved. Its data is deleted after ",
        volume.claim, ", unless its reclaim policy is Retain.\n",
        volume.is_planned ? "The undo begins by setting that. To set it now:" : "Set that now:",
        AdvisedRetain(name, api), "\n"));
  }
}

// A failure must not keep the other volumes from being saved, so it is noted in `unsaved`.
Step RetainStep(const std::string& name, const std::string& old_policy, LiveApi& api,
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

absl::StatusOr<Plan> PlanObjectUndo(const PastObjects& past, const ApplyOptions& options,
                                    LiveApi& api) {
  PINTLE_ASSIGN_OR_RETURN(ObjectPlan planned, PlanObjects(past, api, options.overwrites));
  const auto objects = std::make_shared<ObjectPlan>(std::move(planned));
  WarnOfEndangeredVolumes(*objects, api);
  Say(past.heading + "\n");
  if (!objects->objects.empty()) Say(objects->Table());
  Plan plan{.warnings = past.warnings};
  plan.warnings.insert(plan.warnings.end(), objects->warnings.begin(), objects->warnings.end());
  const auto write = [objects, &api, options] {
    return WriteObjects(*objects, api, options.patience);
  };

  const auto count = std::ranges::count_if(objects->objects, &PlannedObject::needs_write);
  if (count == 0) {
    PINTLE_RETURN_IF_ERROR(write());  // which only checks
    plan.notes.emplace_back("There is nothing to restore.");
    return plan;
  }
  if (const std::string blockers = DescribeBlockers(*objects, api); !blockers.empty())
    Say(blockers + "\n");
  Say("What cannot return: UIDs, status, Events, ServiceAccount tokens, and whatever controllers\n"
      "have deleted outside the cluster.\n");
  plan.is_dangerous = true;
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
  plan.notes.emplace_back("Done. The controllers now start what these objects describe.");
  return plan;
}

}  // namespace pintle::server::cli
