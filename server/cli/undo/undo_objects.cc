#include "server/cli/undo/undo_objects.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/object_rules.h"
#include "server/cli/undo/object_writer.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<std::string> DoubtOfCluster(const PastObjects& past, LiveApi& api) {
  const absl::StatusOr<nlohmann::json> system = api.Get({"v1", "Namespace", "", "kube-system"});
  if (absl::IsPermissionDenied(system.status()))
    return "cannot tell whether the objects come from the cluster that is reached";
  PINTLE_RETURN_IF_ERROR(system.status());
  return Str(*system, "metadata.uid") == past.cluster_uid
             ? ""
             : "the objects come from another cluster than the one that is reached";
}

absl::StatusOr<ObjectPlan> PlanOnceDeleted(const PastObjects& objects, const UndoRequest& request,
                                           LiveApi& api) {
  const absl::Time deadline = base::MonotonicNow() + request.patience;
  for (bool is_first = true;; is_first = false) {
    absl::StatusOr<ObjectPlan> plan = PlanObjects(objects, api, request.overwrites);
    if (!absl::IsFailedPrecondition(plan.status()) || base::MonotonicNow() >= deadline ||
        Interrupted())
      return plan;
    if (is_first) Say(absl::StrCat("Waiting: ", plan.status().message(), "."));
    absl::SleepFor(absl::Seconds(1));
  }
}

absl::Status CheckNamespaceExists(const nlohmann::json& object, LiveApi& api) {
  const std::string name(Str(object, "metadata.namespace"));
  if (name.empty()) return absl::OkStatus();
  const absl::StatusOr<nlohmann::json> live = api.Get({"v1", "Namespace", "", name});
  if (!live.ok() || (!live->is_null() && At(*live, "metadata.deletionTimestamp").is_null()))
    return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the namespace ", name, " is deleted"),
      absl::StrCat("Create it, or restore all of it with `pintle undo namespace/", name, "`."));
}

}  // namespace

absl::StatusOr<Plan> PlanObjectUndo(Past& past, const UndoRequest& request,
                                    const ObjectDecoder& decoder, LiveApi& api) {
  const Target& target = request.target;
  const auto live_revision = [&] { return api.Revision(target.ScopeNamespace()); };
  PINTLE_ASSIGN_OR_RETURN(const UndoMoment found,
                          FindUndoMoment(past, request, decoder, live_revision));
  PINTLE_ASSIGN_OR_RETURN(const PastObjects objects,
                          ReadPastObjects(past, found.moment, target, decoder));
  const nlohmann::json& own = objects.objects.front();
  if (const std::string reason = WhySkipped(own); !reason.empty()) {
    return Obstacle(absl::StrCat(LabelOf(own), " is not restored: ", reason),
                    "`pintle history` shows its versions, and `pintle archive serve` the object.");
  }
  Plan plan{.warnings = objects.warnings};
  PINTLE_ASSIGN_OR_RETURN(const std::string doubt, DoubtOfCluster(objects, api));
  PINTLE_RETURN_IF_ERROR(
      CheckDoubt(doubt.empty() ? found.doubt : doubt, request, "--kubeconfig", plan));
  PINTLE_RETURN_IF_ERROR(CheckNamespaceExists(own, api));
  PINTLE_ASSIGN_OR_RETURN(ObjectPlan planned, PlanOnceDeleted(objects, request, api));
  Say(absl::StrCat(found.Describe(target, objects.time), "\n\n", planned.Table()));
  plan.warnings.insert(plan.warnings.end(), planned.warnings.begin(), planned.warnings.end());

  const auto count = std::ranges::count_if(planned.objects, [](const PlannedObject& each) {
    return each.action != PlannedObject::Action::kKeep &&
           each.action != PlannedObject::Action::kSkip;
  });
  if (count == 0) {
    plan.notes.emplace_back("There is nothing to restore.");
    return plan;
  }
  Say("What cannot return: UIDs, status, Events, ServiceAccount tokens, and whatever controllers\n"
      "have deleted outside the cluster.\n");
  plan.is_dangerous = true;
  plan.steps.push_back(
      {absl::StrCat("write ", count, count == 1 ? " object" : " objects"),
       [&api, shared = std::make_shared<ObjectPlan>(std::move(planned)),
        patience = request.patience] { return WriteObjects(*shared, api, patience); }});
  plan.notes.emplace_back("Done. The controllers now start what these objects describe.");
  return plan;
}

}  // namespace pintle::server::cli
