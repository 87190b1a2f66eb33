#include "server/undo/apply/object_plan.h"

#include <utility>

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {

nlohmann::json PlannedObject::WantedFrom(nlohmann::json unpacked) const {
  nlohmann::json wanted = ForCreation(std::move(unpacked));
  if (!adjustments.is_null()) wanted.merge_patch(adjustments);
  return wanted;
}

bool PlannedObject::is_replaced() const {
  return should_exist() && !is_unread &&
         (action == UndoAction::kCreate ||
          At(live, "metadata.uid") != At(outline(), "metadata.uid"));
}

PlannedObject& ObjectPlan::Add(PlannedObject planned) {
  PlannedObject& added = objects.emplace_back(std::move(planned));
  if (!added.should_exist()) return added;
  const nlohmann::json& object = added.outline();
  by_uid_[std::string(Str(object, "metadata.uid"))] = &added;
  if (IsBuiltInObject(object)) {
    by_name_[StrCat(Str(object, "kind"), "/", Str(object, "metadata.namespace"), "/",
                    Str(object, "metadata.name"))] = &added;
  }
  if (IsKind(object, "CustomResourceDefinition")) {
    const nlohmann::json crd = added.past.Unpack();
    by_defined_kind_[StrCat(Str(crd, "spec.group"), "/", Str(crd, "spec.names.kind"))] = &added;
  }
  return added;
}

PlannedObject* ObjectPlan::Lookup(const Index& index, std::string_view key) {
  const auto found = index.find(key);
  return found == index.end() ? nullptr : found->second;
}

PlannedObject* ObjectPlan::OwnerOf(const nlohmann::json& reference) const {
  return Lookup(by_uid_, Str(reference, "uid"));
}

PlannedObject* ObjectPlan::Find(std::string_view kind, std::string_view name_space,
                                std::string_view name) const {
  return Lookup(by_name_, StrCat(kind, "/", name_space, "/", name));
}

std::vector<const PlannedObject*> ObjectPlan::ContainersOf(const nlohmann::json& object) const {
  std::vector<const PlannedObject*> containers = {
      Find("Namespace", "", Str(object, "metadata.namespace")),
      Lookup(by_defined_kind_, StrCat(ApiGroupOf(object), "/", Str(object, "kind")))};
  std::erase(containers, nullptr);
  return containers;
}

VolumeStorage ObjectPlan::StorageOf(std::string_view volume) const {
  const auto found = storage.find(std::string(volume));
  return found == storage.end() ? VolumeStorage::kUnknown : found->second;
}

std::string ObjectPlan::Label(const nlohmann::json& object) const {
  const std::string_view name_space = Str(object, "metadata.namespace");
  if (!spans_namespaces || name_space.empty()) return LabelOf(object);
  return StrCat(LabelOf(object), " in ", activity::Printable(name_space));
}

}  // namespace pintle::server::undo
