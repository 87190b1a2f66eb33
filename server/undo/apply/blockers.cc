#include "server/undo/apply/blockers.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// These end by themselves, once another object is gone.
bool IsSystemFinalizer(const std::string& name) {
  return name == "foregroundDeletion" || name == "orphan" ||
         name == "kubernetes.io/pv-protection" || name == "kubernetes.io/pvc-protection" ||
         name == "customresourcecleanup.apiextensions.k8s.io";
}

class BlockerList {
 public:
  BlockerList(const ObjectPlan& plan, LiveApi& api) : plan_(plan), api_(api) {}

  std::string Describe() {
    for (const auto& [name, live] : plan_.namespaces) {
      if (IsBeingDeleted(live)) AddNamespace(name);
    }
    for (const PlannedObject& each : plan_.objects) {
      if (each.action != UndoAction::kCreate || each.live.is_null()) continue;
      if (stuck_namespaces_.contains(Str(each.outline(), "metadata.namespace"))) continue;
      const nlohmann::json live = api_.Get(ReferenceTo(each.outline())).value_or(nlohmann::json());
      AddObject(live);
      if (std::ranges::count(Array(live, "metadata.finalizers"),
                             nlohmann::json("foregroundDeletion")) > 0)
        AddContents(std::string(Str(live, "metadata.namespace")));
    }
    if (named_.size() > kMaxNamed)
      lines_.push_back(StrCat(named_.size() - kMaxNamed, " more objects are still being deleted."));
    return object::Join(lines_, "\n");
  }

 private:
  static constexpr size_t kMaxNamed = 20;

  void AddNamespace(const std::string& name) {
    const nlohmann::json live = api_.Get({"v1", "Namespace", "", name}).value_or(nlohmann::json());
    if (!IsBeingDeleted(live)) return;
    stuck_namespaces_.insert(name);
    AddObject(live);
    for (const nlohmann::json& finalizer : Array(live, "spec.finalizers")) {
      if (finalizer != "kubernetes")
        lines_.push_back(StrCat("  Its spec has the finalizer ", Str(finalizer, "")));
    }
    for (const nlohmann::json& condition : Array(live, "status.conditions")) {
      if (Str(condition, "status") == "True")
        lines_.push_back(StrCat("  ", Str(condition, "message")));
    }
    AddContents(name);
    for (const nlohmann::json& service :
         List({"apiregistration.k8s.io/v1", "APIService", "", ""})) {
      if (At(service, "spec.service").is_null() || HasTrueCondition(service, "Available")) continue;
      lines_.push_back(LabelOf(service) + " is unavailable, so its objects cannot be deleted.");
    }
  }

  // A namespace's conditions name the kinds that the plan lacks.
  void AddContents(const std::string& name_space) {
    if (name_space.empty() || !listed_.insert(name_space).second) return;
    std::set<std::pair<std::string, std::string>> kinds = {{"v1", "PersistentVolumeClaim"},
                                                           {"v1", "Pod"}};
    for (const PlannedObject& each : plan_.objects) {
      if (Str(each.outline(), "metadata.namespace") == name_space)
        kinds.emplace(Str(each.outline(), "apiVersion"), Str(each.outline(), "kind"));
    }
    std::vector<nlohmann::json> others;
    for (const auto& [api_version, kind] : kinds) {
      for (nlohmann::json& live : List({api_version, kind, name_space, ""})) {
        if (!Array(live, "metadata.finalizers").empty()) {
          AddObject(live);
        } else if (IsBeingDeleted(live)) {
          others.push_back(std::move(live));
        }
      }
    }
    for (const nlohmann::json& live : others) AddObject(live);
  }

  void AddObject(const nlohmann::json& live) {
    if (!IsBeingDeleted(live) || !named_.emplace(Str(live, "metadata.uid")).second ||
        named_.size() > kMaxNamed)
      return;
    std::vector<std::string> finalizers;
    for (const nlohmann::json& each : Array(live, "metadata.finalizers"))
      finalizers.emplace_back(Str(each, ""));
    std::string line = plan_.Label(live) + " is still being deleted.";
    if (!finalizers.empty())
      StrAppend(&line, " Its finalizers: ", object::Join(finalizers, ", "), ".");
    if (const std::string user = UserOf(live); !user.empty()) {
      StrAppend(&line, " It is in use by ", user, ".");
    } else if (!std::ranges::all_of(finalizers, IsSystemFinalizer)) {
      StrAppend(&line, " If no controller will remove them",
                plan_.endangered_volumes.empty() ? ":" : ", and once the volumes are saved:",
                AdvisedPatch(api_, ReferenceTo(live), {{"metadata", {{"finalizers", nullptr}}}}));
    } else if (IsKind(live, "Pod") && !Str(live, "spec.nodeName").empty()) {
      StrAppend(&line, " The node ", Str(live, "spec.nodeName"), " has to stop it.");
    }
    lines_.push_back(std::move(line));
  }

  // Of a volume or a claim. Empty: it has none.
  std::string UserOf(const nlohmann::json& live) {
    if (IsKind(live, "PersistentVolume") && Str(live, "status.phase") == "Bound")
      return StrCat("PersistentVolumeClaim/", Str(live, "spec.claimRef.name"));
    if (!IsKind(live, "PersistentVolumeClaim")) return "";
    for (const nlohmann::json& pod : List({"v1", "Pod", ReferenceTo(live).name_space, ""})) {
      for (const nlohmann::json& volume : Array(pod, "spec.volumes")) {
        if (At(volume, "persistentVolumeClaim.claimName") == At(live, "metadata.name"))
          return LabelOf(pod);
      }
    }
    return "";
  }

  std::vector<nlohmann::json> List(const ObjectReference& collection) {
    return api_.List(collection).value_or(std::vector<nlohmann::json>());
  }

  const ObjectPlan& plan_;
  LiveApi& api_;
  std::set<std::string, std::less<>> stuck_namespaces_;
  std::set<std::string> listed_;  // namespaces
  std::set<std::string> named_;   // UIDs
  std::vector<std::string> lines_;
};

}  // namespace

std::string DescribeBlockers(const ObjectPlan& plan, LiveApi& api) {
  return BlockerList(plan, api).Describe();
}

}  // namespace pintle::server::undo
