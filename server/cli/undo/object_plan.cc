#include "server/cli/undo/object_plan.h"

#include <array>
#include <utility>

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {

bool IsPendingUndoOf(const nlohmann::json& live, const nlohmann::json& past) {
  const nlohmann::json& annotations = At(live, "metadata.annotations");
  return annotations.contains(kUndoPending) &&
         annotations[kUndoPending] == At(past, "metadata.uid");
}

bool PlannedObject::is_replaced() const {
  return should_exist() && !is_unread &&
         (action == UndoAction::kCreate || At(live, "metadata.uid") != At(past, "metadata.uid"));
}

PlannedObject& ObjectPlan::Add(nlohmann::json past) {
  objects.push_back({.past = std::move(past)});
  PlannedObject& added = objects.back();
  const nlohmann::json& object = added.past;
  by_uid_[std::string(Str(object, "metadata.uid"))] = &added;
  if (IsBuiltInObject(object)) {
    by_name_[StrCat(Str(object, "kind"), "/", Str(object, "metadata.namespace"), "/",
                    Str(object, "metadata.name"))] = &added;
  }
  if (IsKind(object, "CustomResourceDefinition"))
    definitions_[StrCat(Str(object, "spec.group"), "/", Str(object, "spec.names.kind"))] = &added;
  return added;
}

PlannedObject* ObjectPlan::Lookup(const Index& index, std::string_view key) {
  const auto found = index.find(key);
  return found == index.end() ? nullptr : found->second;
}

const PlannedObject* ObjectPlan::OwnerOf(const nlohmann::json& reference) const {
  return Lookup(by_uid_, Str(reference, "uid"));
}

PlannedObject* ObjectPlan::Find(std::string_view kind, std::string_view name_space,
                                std::string_view name) const {
  return Lookup(by_name_, StrCat(kind, "/", name_space, "/", name));
}

std::vector<const PlannedObject*> ObjectPlan::ContainersOf(const nlohmann::json& object) const {
  std::vector<const PlannedObject*> containers = {
      Find("Namespace", "", Str(object, "metadata.namespace")),
      Lookup(definitions_, StrCat(ApiGroupOf(object), "/", Str(object, "kind")))};
  std::erase(containers, nullptr);
  return containers;
}

std::string ObjectPlan::Label(const nlohmann::json& object) const {
  const std::string_view name_space = Str(object, "metadata.namespace");
  if (!spans_namespaces || name_space.empty()) return LabelOf(object);
  return StrCat(LabelOf(object), " in ", name_space);
}

std::string ObjectPlan::Table() const {
  constexpr std::array kActions = {"create", "finish", "overwrite", "adopt",
                                   "keep",   "leave",  "fail"};
  TableRows rows = {{"ACTION", "OBJECT", "NOTE"}};
  std::map<std::pair<std::string, std::string>, int> skipped;
  for (const PlannedObject& each : objects) {
    if (each.action != UndoAction::kSkip) {
      rows.push_back({kActions[static_cast<size_t>(each.action)], Label(each.past), each.note});
    } else if (!each.wanted.is_null()) {  // it would have returned, but for what happened since
      rows.push_back({"skip", Label(each.past), each.note});
    } else {
      ++skipped[{std::string(Str(each.past, "kind")), each.note}];
    }
  }
  for (const auto& [what, count] : skipped)
    rows.push_back({"skip", StrCat(what.first, " (", count, ")"), what.second});
  return Aligned(rows);
}

}  // namespace pintle::server::cli
