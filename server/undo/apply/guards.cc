#include "server/undo/apply/guards.h"

#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {

void MissingGuards::Add(const PlannedObject& planned, const ObjectPlan& plan) {
  const bool is_written = planned.action != UndoAction::kCreate &&
                          planned.action != UndoAction::kOverwrite &&
                          planned.action != UndoAction::kFail;
  const std::string_view kind = Str(planned.outline(), "kind");
  if (is_written || !(IsGuard(kind) || ApiGroupOf(planned.outline()).ends_with("gatekeeper.sh")))
    return;
  nlohmann::json guard = planned.past.Unpack();
  nlohmann::json resources = nlohmann::json::array({"pods"});
  if (kind.ends_with("PolicyBinding")) {
    const PlannedObject* policy =
        plan.Find(kind.substr(0, kind.rfind("Binding")), "", Str(guard, "spec.policyName"));
    if (policy == nullptr) resources.push_back("*");
    if (policy != nullptr) guard = policy->past.Unpack();
  }
  if (IsAnyKind(guard, {"ResourceQuota", "LimitRange"}))
    resources.push_back("persistentvolumeclaims");
  for (const auto& limit : At(guard, "spec.hard").items()) {
    const std::string name = limit.key().substr(limit.key().rfind('/') + 1);
    resources.push_back(name.substr(0, name.find('.')));
  }
  nlohmann::json rules = Array(guard, "spec.matchConstraints.resourceRules");
  for (const nlohmann::json& webhook : Array(guard, "webhooks"))
    rules.insert(rules.end(), Array(webhook, "rules").begin(), Array(webhook, "rules").end());
  const nlohmann::json all = nlohmann::json::array({"*"});
  if (rules.empty())
    rules.push_back({{"operations", all}, {"apiGroups", all}, {"resources", resources}});
  guards_[Str(planned.outline(), "metadata.namespace")].emplace(std::move(rules), &planned);
}

const PlannedObject* MissingGuards::Of(const PlannedObject& planned) const {
  const nlohmann::json& object = planned.outline();
  if (planned.stage == UndoStage::kCustomPolicy || planned.stage > UndoStage::kWorkload)
    return nullptr;
  for (const std::string_view scope : {std::string_view(), Str(object, "metadata.namespace")}) {
    if (!guards_.contains(scope)) continue;
    for (const auto& [rules, guard] : guards_.at(scope)) {
      if (planned.stage <= guard->stage) continue;
      // An operator may start pods for a custom resource.
      if (RulesCover(rules, ApiGroupOf(object), BuiltInPluralOf(object)) ||
          (planned.stage >= UndoStage::kCustom && RulesCover(rules, "", "pods")))
        return guard;
    }
  }
  return nullptr;
}

}  // namespace pintle::server::undo
