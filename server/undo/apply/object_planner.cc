#include "server/undo/apply/object_planner.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/apply/edit_reversal.h"
#include "server/undo/apply/object_order.h"
#include "server/undo/apply/volume_plan.h"
#include "server/undo/apply/workload_plan.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

class ObjectPlanner {
 public:
  ObjectPlanner(ObjectPlan& plan, LiveApi& api) : plan_(plan), api_(api) {}

  absl::Status Run() {
    AddMissingDefinitions();
    ReadNamespaces();
    // Namespaces and CRDs come first, because their objects go with them.
    for (const bool are_containers : {true, false}) {
      std::vector<PlannedObject*> undecided;
      for (PlannedObject& each : plan_.objects) {
        const bool is_container =
            IsAnyKind(each.outline(), {"Namespace", "CustomResourceDefinition"});
        if (each.needs_write() && is_container == are_containers && !Skips(each))
          undecided.push_back(&each);
      }
      PINTLE_RETURN_IF_ERROR(ForEachInParallel(api_, undecided.size(),
                                               [&](size_t i) { return Decide(*undecided[i]); }));
    }
    for (PlannedObject& each : plan_.objects) {
      if (each.action != UndoAction::kSkip || !IsNeededByPausedDeployment(each.outline())) continue;
      each.action = UndoAction::kCreate;
      each.group = each.note = "";
      PINTLE_RETURN_IF_ERROR(Decide(each));
      if (PlannedObject* owner = plan_.OwnerOf(ControllerReferenceOf(each.outline())))
        owner->has_replica_sets |= each.should_exist();
    }
    while (SkipDependentsOfSkipped()) continue;
    for (PlannedObject& each : plan_.objects) {
      if (each.action == UndoAction::kCreate || each.action == UndoAction::kFinish)
        PlanWorkload(each, plan_, api_);
      if (each.action == UndoAction::kKeep || each.action == UndoAction::kOverwrite)
        PlanAdoption(each);
    }
    PlanVolumes(plan_, api_);
    OrderObjects(plan_, api_);
    return absl::OkStatus();
  }

 private:
  void AddMissingDefinitions() {
    for (const auto& [name, definition] : plan_.definitions) {
      if (plan_.Find("CustomResourceDefinition", "", name) != nullptr) continue;
      // A namespace's administrator may not read it, and could not create it either.
      const absl::StatusOr<nlohmann::json> live = api_.Get(ReferenceTo(definition.outline()));
      if (live.ok() && (live->is_null() || IsBeingDeleted(*live) ||
                        IsPendingUndoOf(*live, definition.outline())))
        plan_.Add({{.key = plan_.request.selection.keys.KeyOf({kCrdResource, "", name})},
                   definition,
                   definition});
    }
  }

  void ReadNamespaces() {
    std::set<std::string> names;
    for (const PlannedObject& each : plan_.objects) {
      const nlohmann::json& object = each.outline();
      const std::string name(
          Str(object, IsKind(object, "Namespace") ? "metadata.name" : "metadata.namespace"));
      if (name.empty()) continue;
      names.insert(name);
      if (!each.should_exist() || !read_namespaces_.insert(name).second) continue;
      if (const auto live = api_.Get({"v1", "Namespace", "", name}); live.ok())
        plan_.namespaces[name] = OutlineOf(*live);
    }
    plan_.spans_namespaces = names.size() > 1;
  }

  static void Skip(PlannedObject& planned, std::string why) {
    planned.action = UndoAction::kSkip;
    planned.group = activity::Printable(Str(planned.outline(), "kind"));
    planned.note = std::move(why);
    planned.is_partial = false;
  }

  bool Skips(PlannedObject& planned) const {
    const nlohmann::json& object = planned.outline();
    std::string why = planned.action == UndoAction::kDelete || !planned.is_skipped
                          ? ""
                          : WhySkipped(planned.past.Unpack());
    // Older controllers do not label these.
    if (IsKind(object, "Endpoints")) {
      const PlannedObject* service =
          plan_.Find("Service", Str(object, "metadata.namespace"), Str(object, "metadata.name"));
      if (service != nullptr && !At(service->past.Unpack(), "spec.selector").empty())
        why = "created again by controllers";
    }
    if (!why.empty()) Skip(planned, why);
    return !why.empty();
  }

  // Each request may wait for a conversion webhook that is gone, so a kind that is unavailable is
  // not asked for again.
  absl::StatusOr<nlohmann::json> ReadLive(const ObjectReference& reference) {
    const std::string kind = StrCat(reference.api_version, " ", reference.kind);
    {
      const base::MutexLock lock(mutex_);
      if (outages_.contains(kind)) return outages_.at(kind);
    }
    absl::StatusOr<nlohmann::json> live = api_.Get(reference);
    const base::MutexLock lock(mutex_);
    if (absl::IsUnavailable(live.status())) outages_[kind] = live.status();
    return live;
  }

  // Several threads run this at once. Of the plan, it changes only `planned`, and reads only the
  // object's namespace and CRD.
  absl::Status Decide(PlannedObject& planned) {
    absl::StatusOr<nlohmann::json> live = ReadLive(ReferenceTo(planned.outline()));
    if (absl::IsUnauthenticated(live.status())) return live.status();
    planned.is_unread = !live.ok();
    if (!live.ok())
      planned.AddNote(
          (planned.may_create ? "if it is missing; it cannot be read: " : "it cannot be read: ") +
          std::string(live.status().message()));
    planned.live = std::move(live).value_or(nlohmann::json());
    if (planned.action == UndoAction::kDelete) {
      if (!planned.is_unread &&
          At(planned.live, "metadata.uid") != At(planned.outline(), "metadata.uid"))
        Skip(planned, "deleted already");
    } else if (!planned.live.is_null() && !LacksNamespace(planned.outline()) &&
               !IsAboutToGo(planned)) {
      DecideExisting(planned);
    } else {
      DecideMissing(planned);
    }
    if (!IsAnyKind(planned.live, {"PersistentVolume", "PersistentVolumeClaim"}) &&
        !(IsKind(planned.live, "Job") && planned.needs_write()))
      planned.live = OutlineOf(planned.live);
    return absl::OkStatus();
  }

  bool LacksNamespace(const nlohmann::json& object) const {
    const auto live = plan_.namespaces.find(Str(object, "metadata.namespace"));
    if (live == plan_.namespaces.end()) return false;
    const PlannedObject* planned = plan_.Find("Namespace", "", live->first);
    return (planned == nullptr || !planned->should_exist()) &&
           (live->second.is_null() || IsBeingDeleted(live->second));
  }

  bool IsAboutToGo(const PlannedObject& planned) const {
    for (const PlannedObject* container : plan_.ContainersOf(planned.outline())) {
      if (IsBeingDeleted(container->live)) return true;
    }
    return IsBeingDeleted(planned.live) &&
           !WasBeingDeletedAllAlong(planned.live, planned.outline());
  }

  void DecideMissing(PlannedObject& planned) {
    const nlohmann::json& object = planned.outline();
    if (!planned.may_create) {
      planned.action = UndoAction::kLeave;
      if (!planned.is_unread) planned.AddNote("deleted since");
    } else if (IsAnyKind(object, {"Job", "Pod"}) &&
               (HasFinished(planned.last.Unpack()) || HasFinished(planned.live))) {
      planned.action = UndoAction::kSkip;
      planned.note = "has finished since, and would run again";
    } else if (LacksNamespace(object)) {
      planned.action = UndoAction::kFail;
      planned.note = StrCat("its namespace ", Str(object, "metadata.namespace"), " is deleted");
    } else {
      if (!planned.live.is_null()) planned.AddNote("once its deletion has ended");
      if (IsKind(object, "Service") && Str(planned.past.Unpack(), "spec.type") == "LoadBalancer")
        planned.AddNote("its load balancer is a new one, perhaps with another address");
    }
  }

  void DecideExisting(PlannedObject& planned) {
    planned.action = UndoAction::kKeep;
    if (IsBeingDeleted(planned.live))
      return planned.AddNote("exists, and is still being deleted, as it was then");
    if (IsPendingUndoOf(planned.live, planned.outline())) {
      planned.action = UndoAction::kFinish;
      return planned.AddNote("created by an earlier run");
    }
    const bool is_whole = planned.basis.is_null();
    if (is_whole) planned.basis = PackedObject(planned.live);
    const nlohmann::json edited = WithEditsReversed(planned, planned.live, plan_.request);
    planned.fields =
        ObjectDifferences(ForCreation(planned.live), ForCreation(edited), /*shows_all=*/false);
    planned.is_unchanged = planned.fields.empty();
    std::erase_if(planned.fields, std::mem_fn(&FieldDifference::repeats_others));
    if (planned.is_unchanged) {
      planned.basis = {};
      if (planned.is_partial && !planned.conflicts.empty()) planned.action = UndoAction::kLeave;
      if (planned.action == UndoAction::kKeep) planned.AddNote("exists, unchanged");
    } else if (is_whole && IsImmutable(planned.outline())) {
      planned.AddNote("exists, and differs; this kind is never replaced");
      planned.is_partial = true;
    } else if (plan_.request.overwrites ||
               (IsUntouchedDefaultAccount(planned.live) && planned.is_replaced())) {
      PlanOverwrite(planned, edited);
    } else {
      planned.AddNote("exists, and differs; --overwrite replaces it");
      planned.is_partial = true;
    }
  }

  // Only the server knows which fields are immutable.
  void PlanOverwrite(PlannedObject& planned, const nlohmann::json& edited) {
    planned.action = UndoAction::kOverwrite;
    const absl::Status tried = api_.TryReplace(edited);
    const std::string problem(tried.message());
    if (!absl::IsInvalidArgument(tried)) return;
    planned.AddNote("a dry run fails: " + problem.substr(0, problem.find('\n')));
    const bool is_halved = !planned.conflicts.empty() && planned.is_partial;
    // A policy may yet admit it, once the others have returned.
    if (!is_halved && !Contains(problem, "immutable") && !Contains(problem, "Forbidden: ") &&
        !Contains(problem, "not change") && !Contains(problem, "not be changed"))
      return;
    planned.action = UndoAction::kFail;
    if (is_halved) {
      planned.AddNote("it may need the conflicting fields too");
    } else if (IsAnyKind(edited, {"PersistentVolume", "PersistentVolumeClaim"})) {
      planned.AddNote("to delete it may lose its data, so leave it out with --exclude");
    } else {
      planned.AddNote("it cannot be changed back, so delete it and run: " +
                      plan_.request.Restore(planned.key, planned.revision));
    }
  }

  // A paused Deployment creates no ReplicaSet, and its template may never have been rolled out.
  bool IsNeededByPausedDeployment(const nlohmann::json& object) {
    const nlohmann::json& reference = ControllerReferenceOf(object);
    if (!IsKind(object, "ReplicaSet") || Str(reference, "kind") != "Deployment" ||
        IsBeingDeleted(object))
      return false;
    if (const PlannedObject* owner = plan_.OwnerOf(reference)) {
      return Bool(owner->past.Unpack(), "spec.paused") &&
             (owner->action == UndoAction::kCreate || owner->action == UndoAction::kFinish ||
              owner->is_unchanged);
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
      const nlohmann::json& owners = Array(each.outline(), "metadata.ownerReferences");
      if (!each.should_exist() || owners.empty() || !std::ranges::all_of(owners, is_skipped))
        continue;
      Skip(each, "their owners are skipped");
      has_skipped = true;
    }
    return has_skipped;
  }

  // It was orphaned, or has other owners, or the garbage collector has not reached it yet.
  void PlanAdoption(PlannedObject& planned) {
    if (IsBeingDeleted(planned.live)) return;
    for (const nlohmann::json& reference : Array(planned.outline(), "metadata.ownerReferences")) {
      const PlannedObject* owner = plan_.OwnerOf(reference);
      if (owner == nullptr || !owner->is_replaced()) continue;
      const bool has_new_controller =
          Bool(reference, "controller") && !ControllerReferenceOf(planned.live).is_null();
      // If the past has recorded the loss of the reference, it returns also where an earlier run
      // has created the owner, and was interrupted or narrowed before it came to this object.
      const bool is_orphan = owner->action == UndoAction::kCreate ||
                             (!HasOwnerWithUid(planned.last.outline(), Str(reference, "uid")) &&
                              !HasOwnerWithUid(planned.live, Str(owner->live, "metadata.uid")));
      planned.needs_adoption |= HasOwnerWithUid(planned.live, Str(reference, "uid")) ||
                                (is_orphan && !planned.is_replaced() && !has_new_controller);
    }
    if (!planned.needs_adoption) return;
    if (planned.action == UndoAction::kKeep) planned.action = UndoAction::kAdopt;
    planned.AddNote("gets its owner back");
  }

  ObjectPlan& plan_;
  LiveApi& api_;
  std::set<std::string> read_namespaces_;
  base::Mutex mutex_;
  std::map<std::string, absl::Status> outages_ ABSL_GUARDED_BY(mutex_);  // by apiVersion and kind
};

}  // namespace

absl::Status PlanObjects(ObjectPlan& plan, LiveApi& api) { return ObjectPlanner(plan, api).Run(); }

}  // namespace pintle::server::undo
