#include "server/undo/apply/workload_plan.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

bool IsHook(const nlohmann::json& object) {
  const nlohmann::json& annotations = At(object, "metadata.annotations");
  return annotations.contains("helm.sh/hook") || annotations.contains("argocd.argoproj.io/hook");
}

bool IsFinalPhase(std::string_view phase) {
  const std::string word = Lower(phase);
  return word == "succeeded" || word == "success" || word == "successful" || word == "complete" ||
         word == "completed" || word == "finished" || word == "done" || word == "failed" ||
         word == "partiallyfailed";
}

// There is no convention, only habits.
bool LooksFinished(const nlohmann::json& custom) {
  const nlohmann::json& status = At(custom, "status");
  for (const char* field : {"completionTime", "completionTimestamp", "completedAt", "finishedAt"}) {
    if (!Str(status, field).empty()) return true;
  }
  return IsFinalPhase(Str(status, "phase")) || IsFinalPhase(Str(status, "state")) ||
         std::ranges::any_of(Array(status, "conditions"), [](const nlohmann::json& each) {
           return IsFinalPhase(Str(each, "type")) && Str(each, "status") == "True";
         });
}

// Why some of its pods may have had an older template. Empty: none had.
std::string WhyRolloutWasHeld(const nlohmann::json& set) {
  const int64_t pods = Int(set, "spec.replicas", Int(set, "status.desiredNumberScheduled"));
  const int64_t updated =
      Int(set, "status.updatedReplicas", Int(set, "status.updatedNumberScheduled"));
  if (Int(set, "status.observedGeneration") == Int(set, "metadata.generation") && updated >= pods)
    return "";
  if (Str(set, "spec.updateStrategy.type") == "OnDelete") return "the update strategy OnDelete";
  const int64_t partition = Int(set, "spec.updateStrategy.rollingUpdate.partition");
  return partition > 0 ? StrCat("partition ", partition) : "";
}

void PlanHeldRollout(PlannedObject& set, const nlohmann::json& object, ObjectPlan& plan) {
  const std::string reason = WhyRolloutWasHeld(object);
  if (reason.empty()) return;
  const PlannedObject* revision = plan.Find("ControllerRevision", Str(object, "metadata.namespace"),
                                            Str(object, "status.currentRevision"));
  if (Str(object, "spec.updateStrategy.type") != "OnDelete" && revision != nullptr &&
      At(revision->past.Unpack(), "data.spec.template").is_object()) {
    set.held_revision = revision->past;
    set.AddNote(StrCat("its pods below ", reason, " keep their older template"));
    return;
  }
  std::vector<std::string> images;
  for (const nlohmann::json& container : Array(object, "spec.template.spec.containers"))
    images.emplace_back(Str(container, "image"));
  set.AddNote("all of its pods get the newest template");
  plan.warnings.push_back(StrCat(plan.Label(object), " returns wholly upgraded, to ",
                                 object::Join(images, ", "), ", although ", reason,
                                 " may have kept pods at an older revision"));
}

void PlanPausedDeployment(PlannedObject& deployment, ObjectPlan& plan, const LiveApi& api) {
  deployment.AddNote(deployment.has_replica_sets ? "paused, with its ReplicaSets"
                                                 : "paused, without pods");
  if (deployment.has_replica_sets) return;
  plan.warnings.push_back(StrCat(
      plan.Label(deployment.outline()), " is paused, and has no pods until you resume it:",
      AdvisedPatch(api, ReferenceTo(deployment.outline()), {{"spec", {{"paused", false}}}})));
}

void PlanUnfinishedJob(PlannedObject& job, const nlohmann::json& object, ObjectPlan& plan,
                       const LiveApi& api) {
  const int64_t succeeded = std::max(SucceededPodsOf(job.last.Unpack()), SucceededPodsOf(job.live));
  if (succeeded == 0 && !IsHook(object)) {
    job.AddNote(Bool(object, "spec.suspend") ? "suspended, as it was"
                                             : "runs again from the start");
    return;
  }
  job.adjustments["spec"]["suspend"] = true;
  job.AddNote("suspended");
  plan.warnings.push_back(
      StrCat(plan.Label(object), " returns suspended, because ",
             succeeded > 0 ? StrCat(succeeded, " of its pods had succeeded") : "it is a hook",
             ". To run it again from the start:",
             AdvisedPatch(api, ReferenceTo(object), {{"spec", {{"suspend", false}}}})));
}

}  // namespace

void PlanWorkload(PlannedObject& planned, ObjectPlan& plan, const LiveApi& api) {
  if (IsBuiltInObject(planned.outline()) &&
      !IsAnyKind(planned.outline(),
                 {"Job", "Pod", "CronJob", "Deployment", "StatefulSet", "DaemonSet"}))
    return;
  const nlohmann::json object = planned.past.Unpack();
  const nlohmann::json last = IsBuiltInObject(object) ? nlohmann::json() : planned.last.Unpack();
  if (IsKind(object, "Job")) {
    PlanUnfinishedJob(planned, object, plan, api);
  } else if (IsKind(object, "Pod") &&
             (IsHook(object) || Str(object, "spec.restartPolicy") != "Always")) {
    planned.AddNote("runs again from the start");
    if (IsHook(object)) plan.warnings.push_back(plan.Label(object) + " is a hook, and runs again");
  } else if (IsKind(object, "CronJob") && !Bool(object, "spec.suspend")) {
    planned.AddNote("runs again at its next scheduled time");
  } else if (IsKind(object, "Deployment") && Bool(object, "spec.paused")) {
    PlanPausedDeployment(planned, plan, api);
  } else if (IsAnyKind(object, {"StatefulSet", "DaemonSet"})) {
    PlanHeldRollout(planned, object, plan);
  } else if (!IsBuiltInObject(object) && (LooksFinished(last) || LooksFinished(object))) {
    planned.final_status = At(LooksFinished(last) ? last : object, "status");
    planned.AddNote("looks finished; with its status");
    plan.warnings.push_back(
        plan.Label(object) +
        " looks finished. Its status returns, but its controller may run it again before that.");
  }
}

}  // namespace pintle::server::undo
