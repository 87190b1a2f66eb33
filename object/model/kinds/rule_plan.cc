#include "object/model/kinds/rule_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/check.h"
#include "object/model/kinds/typed_equal.h"

namespace pintle::model {
namespace {

using RulePlans = std::map<const Definition*, RulePlan>;
using DefinitionSet = std::set<const Definition*>;

// Null: the field is no single number, string or boolean.
Json ZeroValueOf(const Field& field) {
  if (field.shape != FieldShape::kSingle) return nullptr;
  switch (field.kind) {
    case FieldKind::kString:
      return "";
    case FieldKind::kInteger:
    case FieldKind::kIntOrString:
      return 0;
    case FieldKind::kBoolean:
      return false;
    case FieldKind::kQuantity:
      return "0";
    default:
      return nullptr;
  }
}

// Upstream prints the zero of a required field, and generated clients fail without it.
Json ScalarDefaultOf(const Field& field) {
  const Json& given = field.default_value;
  if (given.is_object() || (given == "" && !field.keeps_zero)) return nullptr;
  if (!given.is_null()) return given;
  const bool is_printed = field.keeps_zero || field.kind == FieldKind::kQuantity;
  return field.required && is_printed ? ZeroValueOf(field) : Json();
}

bool IsEmbeddedStruct(const Field& field) {
  return field.definition != nullptr && field.default_value.is_object();
}

// Metadata has its own validation, and a type that is `either` has no members in JSON.
bool LeadsTo(const Field& field, const DefinitionSet& types) {
  return types.contains(field.definition) && !field.definition->either &&
         field.definition->name != kObjectMetaType;
}

// The types with a field that `counts`, given the types found so far. Types can be recursive.
template <typename Counts>
DefinitionSet TypesWithField(Counts counts) {
  DefinitionSet types;
  for (bool grew = true; grew;) {
    grew = false;
    for (const Definition* type : BuiltInSchema().definitions()) {
      if (types.contains(type)) continue;
      if (std::ranges::any_of(type->fields, [&](const Field& each) { return counts(each, types); }))
        grew = types.insert(type).second;
    }
  }
  return types;
}

void PlanDefaults(RulePlans& plans) {
  const DefinitionSet with_defaults = TypesWithField([](const Field& field, const auto& types) {
    return LeadsTo(field, types) || !ScalarDefaultOf(field).is_null();
  });
  const DefinitionSet never_empty = TypesWithField([](const Field& field, const auto& types) {
    return (IsEmbeddedStruct(field) && LeadsTo(field, types)) || !ScalarDefaultOf(field).is_null();
  });
  for (auto& [type, plan] : plans) {
    for (const Field& field : type->fields) {
      RulePlan::Default step{.field = &field, .value = ScalarDefaultOf(field)};
      if (LeadsTo(field, with_defaults)) step.below = &plans.at(field.definition);
      if (IsEmbeddedStruct(field) && LeadsTo(field, never_empty)) step.value = Json::object();
      if (step.below != nullptr || !step.value.is_null()) plan.defaults.push_back(std::move(step));
    }
  }
}

RulePlan::Check CheckOf(const Field& field) {
  static const FieldRules& none = *new FieldRules;
  RulePlan::Check check{.field = &field, .rules = field.rules ? field.rules.get() : &none};
  if (!check.rules->format.empty()) {
    check.format = FindFieldFormat(check.rules->format);
    PINTLE_CHECK(check.format != nullptr, "unknown format " + check.rules->format);
  }
  if (field.required || check.rules->always) check.if_absent = ZeroValueOf(field);
  if (IsEmbeddedStruct(field)) check.if_absent = Json::object();
  return check;
}

bool HasChecks(const Field& field) { return field.rules != nullptr && field.rules->is_enforced; }

void PlanChecks(RulePlans& plans) {
  const DefinitionSet with_rules = TypesWithField([](const Field& field, const auto& types) {
    return HasChecks(field) || LeadsTo(field, types);
  });
  for (auto& [type, plan] : plans) {
    for (const Field& field : type->fields) {
      const bool leads_on = LeadsTo(field, with_rules);
      if (!HasChecks(field) && !leads_on) continue;
      RulePlan::Check& check = plan.checks.emplace_back(CheckOf(field));
      if (leads_on && !check.rules->unchecked) check.below = &plans.at(field.definition);
    }
  }
}

bool HasWarning(const Field& field, const DefinitionSet& types) {
  if (field.rules == nullptr) return LeadsTo(field, types);
  return !field.rules->warning.empty() || !field.rules->warning_check.empty() ||
         (!field.rules->no_warnings && LeadsTo(field, types));
}

void PlanWarnings(RulePlans& plans) {
  const DefinitionSet with_warnings = TypesWithField(HasWarning);
  for (auto& [type, plan] : plans) {
    for (const Field& field : type->fields) {
      if (!HasWarning(field, with_warnings)) continue;
      const FieldRules& rules = *CheckOf(field).rules;
      const WarningCheck check = FindWarningCheck(rules.warning_check);
      PINTLE_CHECK(check != nullptr || rules.warning_check.empty(), "unknown warning check");
      const bool leads_on = !rules.no_warnings && LeadsTo(field, with_warnings);
      plan.warnings.push_back(
          {&field, rules.warning, check, leads_on ? &plans.at(field.definition) : nullptr});
    }
  }
}

}  // namespace

const RulePlan& RulePlanOf(std::string_view definition) {
  static const RulePlans& plans = *[] {
    auto* made = new RulePlans;
    for (const Definition* type : BuiltInSchema().definitions()) (*made)[type].definition = type;
    PlanDefaults(*made);
    PlanChecks(*made);
    PlanWarnings(*made);
    return made;
  }();
  const auto found = plans.find(BuiltInSchema().Find(definition));
  PINTLE_CHECK(found != plans.end(), "unknown built-in type");
  return found->second;
}

}  // namespace pintle::model
