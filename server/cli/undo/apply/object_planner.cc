#include "server/cli/undo/apply/object_planner.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/undo/apply/object_order.h"
#include "server/cli/undo/apply/volume_plan.h"
#include "server/cli/undo/apply/workload_plan.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

class ObjectPlanner {
 public:
  ObjectPlanner(const PastObjects& past, LiveApi& api, bool overwrites)
      : past_(past), api_(api), overwrites_(overwrites) {}

  absl::StatusOr<ObjectPlan> Run() {
    for (const nlohmann::json& object : past_.objects) plan_.Add(object);
    AddMissingDefinitions();
    ReadNamespaces();
    for (PlannedObject& each : plan_.objects) {
      each.note = WhySkippedHere(each.past);
      each.action = UndoAction::kSkip;
      if (each.note.empty()) PINTLE_RETURN_IF_ERROR(ReadLive(each));
    }
    for (PlannedObject& each : plan_.objects) {
      if (each.should_exist()) Decide(each);
    }
    for (PlannedObject& each : plan_.objects) {
      if (!IsNeededByPausedDeployment(each.past)) continue;
      PINTLE_RETURN_IF_ERROR(ReadLive(each));
      Decide(each);
    }
    while (SkipDependentsOfSkipped()) continue;
    for (PlannedObject& each : plan_.objects) {
      if (each.action == UndoAction::kCreate || each.action == UndoAction::kFinish)
        PlanWorkload(each, LastVersionOf(each), plan_, api_);
      if (each.action == UndoAction::kKeep || each.action == UndoAction::kOverwrite)
        PlanAdoption(each);
    }
    PlanVolumes(past_, plan_, api_);
    OrderObjects(plan_, api_);
    for (const PastObjects::Named& each : past_.left_alone)
      plan_.objects.push_back(
          {.past = each.object, .action = UndoAction::kLeave, .note = each.note});
    return std::move(plan_);
  }

 private:
  void AddMissingDefinitions() {
    for (const auto& [name, definition] : past_.definitions) {
      if (plan_.Find("CustomResourceDefinition", "", name) != nullptr) continue;
      // A namespace's administrator may not read it, and could not create it either.
      const absl::StatusOr<nlohmann::json> live = api_.Get(ReferenceTo(definition));
      if (live.ok() &&
          (live->is_null() || IsBeingDeleted(*live) || IsPendingUndoOf(*live, definition)))
        plan_.Add(definition);
    }
  }

  void ReadNamespaces() {
    std::set<std::string> names;
    for (const nlohmann::json& each : past_.objects)
      names.emplace(Str(each, IsKind(each, "Namespace") ? "metadata.name" : "metadata.namespace"));
    names.erase("");
    for (const std::string& name : names) {
      if (auto live = api_.Get({"v1", "Namespace", "", name}); live.ok())
        plan_.namespaces[name] = *std::move(live);
    }
    for (const PastObjects::Named& each : past_.left_alone)
      names.emplace(Str(each.object, "metadata.namespace"));
    plan_.spans_namespaces = names.size() - names.count("") > 1;
  }

  std::string WhySkippedHere(const nlohmann::json& object) const {
    // Older controllers do not label these.
    if (IsKind(object, "Endpoints")) {
      const PlannedObject* service =
          plan_.Find("Service", Str(object, "metadata.namespace"), Str(object, "metadata.name"));
      if (service != nullptr && !At(service->past, "spec.selector").empty())
        return "created again by controllers";
    }
    return WhySkipped(object);
  }

  absl::Status ReadLive(PlannedObject& planned) {
    planned.action = UndoAction::kCreate;
    planned.wanted = ForCreation(planned.past);
    planned.note.clear();
    const ObjectReference reference = ReferenceTo(planned.past);
    // Each request may wait for a conversion webhook that is gone.
    absl::Status& outage = outages_[StrCat(reference.api_version, " ", reference.kind)];
    absl::StatusOr<nlohmann::json> live = outage.ok() ? api_.Get(reference) : outage;
    if (absl::IsUnauthenticated(live.status())) return live.status();
    if (absl::IsUnavailable(live.status())) outage = live.status();
    planned.is_unread = !live.ok();
    if (live.ok()) {
      planned.live = *std::move(live);
    } else {
      planned.note = "if it is missing; it cannot be read: " + std::string(live.status().message());
    }
    return absl::OkStatus();
  }

  const nlohmann::json& LastVersionOf(const PlannedObject& planned) const {
    const auto last = past_.last_versions.find(std::string(Str(planned.past, "metadata.uid")));
    return last == past_.last_versions.end() ? planned.past : last->second;
  }

  bool LacksNamespace(const nlohmann::json& object) const {
    const auto live = plan_.namespaces.find(Str(object, "metadata.namespace"));
    if (live == plan_.namespaces.end()) return false;
    const PlannedObject* planned = plan_.Find("Namespace", "", live->first);
    return (planned == nullptr || !planned->should_exist()) &&
           (live->second.is_null() || IsBeingDeleted(live->second));
  }

  bool IsAboutToGo(const PlannedObject& planned) const {
    for (const PlannedObject* container : plan_.ContainersOf(planned.past)) {
      if (IsBeingDeleted(container->live)) return true;
    }
    return IsBeingDeleted(planned.live) && !WasBeingDeletedAllAlong(planned.live, planned.past);
  }

  void Decide(PlannedObject& planned) {
    const bool lacks_namespace = LacksNamespace(planned.past);
    if (!planned.live.is_null() && !lacks_namespace && !IsAboutToGo(planned)) {
      DecideExisting(planned);
    } else if (HasFinished(LastVersionOf(planned)) || HasFinished(planned.live)) {
      planned.action = UndoAction::kSkip;
      planned.note = "has finished since, and would run again";
    } else if (lacks_namespace) {
      planned.action = UndoAction::kFail;
      planned.note =
          StrCat("its namespace ", Str(planned.past, "metadata.namespace"), " is deleted");
    } else {
      if (!planned.live.is_null()) planned.AddNote("once its deletion has ended");
      if (IsKind(planned.past, "Service") && Str(planned.past, "spec.type") == "LoadBalancer")
        planned.AddNote("its load balancer is a new one, perhaps with another address");
    }
  }

  void DecideExisting(PlannedObject& planned) {
    planned.action = UndoAction::kKeep;
    if (IsBeingDeleted(planned.live)) {
      planned.note = "exists, and is still being deleted, as it was then";
    } else if (IsPendingUndoOf(planned.live, planned.past)) {
      planned.action = UndoAction::kFinish;
      planned.note = "created by an earlier run";
    } else if (ForCreation(planned.live) == planned.wanted) {
      planned.note = "exists, unchanged";
    } else if (IsImmutable(planned.past)) {
      planned.note = "exists, and differs; this kind is never overwritten";
    } else if (overwrites_ || (IsUntouchedDefaultAccount(planned.live) && planned.is_replaced())) {
      planned.action = UndoAction::kOverwrite;
    } else {
      planned.note = "exists, and differs; --overwrite replaces it";
    }
  }

  // A paused Deployment creates no ReplicaSet, and its template may never have been rolled out.
  bool IsNeededByPausedDeployment(const nlohmann::json& object) {
    const nlohmann::json& reference = ControllerReferenceOf(object);
    if (!IsKind(object, "ReplicaSet") || Str(reference, "kind") != "Deployment" ||
        IsBeingDeleted(object))
      return false;
    if (const PlannedObject* owner = plan_.OwnerOf(reference)) {
      return Bool(owner->wanted, "spec.paused") &&
             (owner->action == UndoAction::kCreate || owner->action == UndoAction::kFinish ||
              (owner->action == UndoAction::kKeep && ForCreation(owner->live) == owner->wanted));
    }
    const nlohmann::json owner =
        api_.Get(ReferenceToOwner(reference, object)).value_or(nlohmann::json());
    return Bool(owner, "spec.paused") && At(owner, "metadata.uid") == At(reference, "uid");
  }

  // True: it has skipped some.
  bool SkipDependentsOfSkipped() {
    const auto is_skipped = [&](const nlohmann::json& reference) {
      const PlannedObject* owner = plan_.OwnerOf(reference);
      return owner != nullptr && owner->action == UndoAction::kSkip;
    };
    bool has_skipped = false;
    for (PlannedObject& each : plan_.objects) {
      const nlohmann::json& owners = Array(each.past, "metadata.ownerReferences");
      if (each.action == UndoAction::kSkip || owners.empty() ||
          !std::ranges::all_of(owners, is_skipped))
        continue;
      each.action = UndoAction::kSkip;
      each.wanted = nullptr;
      each.note = "their owners are skipped";
      has_skipped = true;
    }
    return has_skipped;
  }

  // It was orphaned, or has other owners, or the garbage collector has not reached it yet.
  void PlanAdoption(PlannedObject& planned) {
    if (IsBeingDeleted(planned.live)) return;
    for (const nlohmann::json& reference : Array(planned.past, "metadata.ownerReferences")) {
      const PlannedObject* owner = plan_.OwnerOf(reference);
      if (owner == nullptr || !owner->is_replaced()) continue;
      const bool has_new_controller =
          Bool(reference, "controller") && !ControllerReferenceOf(planned.live).is_null();
      planned.needs_adoption |=
          HasOwnerWithUid(planned.live, Str(reference, "uid")) ||
          (owner->action == UndoAction::kCreate && !planned.is_replaced() && !has_new_controller);
    }
    if (!planned.needs_adoption) return;
    if (planned.action == UndoAction::kKeep) planned.action = UndoAction::kAdopt;
    planned.AddNote("gets its owner back");
  }

  const PastObjects& past_;
  LiveApi& api_;
  const bool overwrites_;
  ObjectPlan plan_;
  std::map<std::string, absl::Status> outages_;  // by apiVersion and kind
};

}  // namespace

absl::StatusOr<ObjectPlan> PlanObjects(const PastObjects& past, LiveApi& api, bool overwrites) {
  return ObjectPlanner(past, api, overwrites).Run();
}

}  // namespace pintle::server::cli
