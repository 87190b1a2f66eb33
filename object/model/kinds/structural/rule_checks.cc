#include "object/model/kinds/structural/rule_checks.h"

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_format.h"
#include "object/model/cel/library/overload.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/field_path.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/rules.h"
#include "object/model/kinds/structural/values.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr uint64_t kMaxRuleCost = 10'000'000, kMaxSchemaCost = 100'000'000;
constexpr size_t kMaxCostliestRules = 4;
constexpr uint64_t kRequestBytes = uint64_t{3} << 20;

struct SchemaPlace {
  std::string path;
  std::optional<uint64_t> repeats = 1;  // how often it can occur in an object; nothing: unbounded
  std::string uncorrelated{};           // the outermost list whose items have no old values
  // From the resource to here, inside its apiVersion, kind or metadata; "" is an item of a list.
  std::vector<std::string_view> in_resource_fields{};
  bool in_map = false;  // upstream does not check the defaults there
};

std::string OverBudget(std::string_view what, uint64_t cost, uint64_t limit) {
  const double factor = static_cast<double>(cost) / static_cast<double>(limit);
  return StrCat(
      what, " exceeds budget by factor of ",
      factor > 100 ? "more than 100" : absl::StrFormat("%.*f", factor < 1.5 ? 6 : 1, factor),
      "x (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, "
      "maps, "
      "and strings are declared)");
}

bool HasLineBreak(std::string_view text) {
  return Trim(text).find_first_of("\r\n") != std::string_view::npos;
}

void CheckRuleFields(const StructuralSchema& schema, const SchemaRule& rule, const std::string& at,
                     FieldErrors& errors) {
  if (Trim(rule.rule).empty()) {
    AddRequired(errors, at + ".rule", "rule is not specified");
  } else if (!rule.message.empty() && Trim(rule.message).empty()) {
    AddInvalid(errors, at + ".message", rule.message, "must be non-empty if specified");
  } else if (HasLineBreak(rule.message)) {
    AddInvalid(errors, at + ".message", rule.message, "must not contain line breaks");
  } else if (HasLineBreak(rule.rule) && rule.message.empty()) {
    AddRequired(errors, at + ".message", "message must be specified if rule contains line breaks");
  }
  if (!rule.message_expression.empty() && Trim(rule.message_expression).empty())
    AddRequired(errors, at + ".messageExpression",
                "messageExpression must be non-empty if specified");
  if (!rule.reason.empty() && rule.reason != "FieldValueInvalid" &&
      rule.reason != "FieldValueForbidden" && rule.reason != "FieldValueRequired" &&
      rule.reason != "FieldValueDuplicate")
    AddNotSupported(
        errors, at + ".reason", rule.reason,
        {"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"});
  if (HasLineBreak(rule.field_path) || !ResolveFieldPath(schema, rule.field_path).ok())
    AddInvalid(errors, at + ".fieldPath", rule.field_path, "must be a valid path");
}

// Prunes `value`, and checks the apiVersion, kind and metadata of the resources in it.
PruneReport CheckDefaultResources(const StructuralSchema& schema, Json& value,
                                  const std::string& at, FieldErrors& errors) {
  PruneReport report = PruneCustomValue(schema, value);
  if (const size_t colon = report.error.find(": "); colon != std::string::npos) {
    errors.Add({FieldError::Type::kInvalid, ChildPath(at, report.error.substr(0, colon)),
                report.error.substr(colon + 2)});
  } else {
    ValidateEmbeddedResources(schema, value, {}, at, errors);
  }
  return report;
}

void CheckDefaultResource(Json object, const std::string& at, FieldErrors& errors) {
  StructuralSchema any_resource;
  any_resource.embedded_resource = any_resource.has_untyped_fields = true;
  CheckDefaultResources(any_resource, object, at, errors);
}

void CheckDefaultInResourceFields(const Json& value, const SchemaPlace& place,
                                  FieldErrors& errors) {
  Json object;
  Json* part = &object;
  for (const std::string_view step : place.in_resource_fields)
    part = step.empty() ? &(*part)[0] : &(*part)[std::string(step)];
  *part = value;
  SetDefault(object, "apiVersion", "v1");
  SetDefault(object, "kind", "Kind");
  FieldErrors found;
  CheckDefaultResource(std::move(object), "resource", found);
  if (!found.empty())
    AddInvalid(errors, place.path + ".default", value,
               StrCat("must result in valid metadata: ", found.front().field, ": ",
                      found.front().message));
}

class RuleChecker {
 public:
  RuleChecker(const StructuralSchema& root, cel::CompileBudget& budget, SchemaErrors& errors)
      : root_(root), rules_(root, /*is_stored=*/false, budget), errors_(errors) {
    for (const FieldError& error : errors.keywords) bad_keywords_.insert(error.field);
  }

  void Visit(const StructuralSchema& schema, SchemaPlace place) {
    if (errors_.keywords.full() || errors_.structure.full() || errors_.defaults.full() ||
        errors_.rules.full())
      return;
    if (schema.embedded_resource) place.in_resource_fields.clear();
    if (schema.default_value != nullptr && !place.in_map)
      CheckDefault(schema, place, errors_.defaults);
    if (place.uncorrelated.empty() && bad_keywords_.contains(place.path + ".x-kubernetes-map-type"))
      place.uncorrelated = place.path;
    const size_t before = errors_.keywords.size();
    VisitParts(schema, place);
    const NodeRules* node = rules_.Find(schema);
    if (node == nullptr) return;
    const std::string at = place.path + ".x-kubernetes-validations", inside = place.path + ".";
    for (size_t i = 0; i < node->rules.size(); ++i)
      CheckRuleFields(schema, schema.rules().expressions[i], Indexed(at, i), errors_.keywords);
    const auto bad = bad_keywords_.lower_bound(inside);
    const bool is_sound = errors_.keywords.size() == before &&
                          (bad == bad_keywords_.end() || !bad->starts_with(inside));
    FieldErrors& errors = is_sound ? errors_.rules : errors_.withheld;
    if (node->type == nullptr)
      return AddInvalid(errors, at, nullptr,
                        std::string(node->rules[0].program.status().message()));
    for (size_t i = 0; i < node->rules.size(); ++i) CheckRule(schema, *node, i, place, errors);
  }

  void CheckTotalCost(const std::string& path) {
    if (total_cost_ <= kMaxSchemaCost) return;
    for (const auto& [cost, at] : costliest_)
      AddForbidden(errors_.rules, at,
                   "contributed to estimated rule cost total exceeding cost limit for entire "
                   "OpenAPIv3 schema");
    AddForbidden(
        errors_.rules, path,
        OverBudget("x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
                   total_cost_, kMaxSchemaCost));
  }

 private:
  void VisitParts(const StructuralSchema& schema, const SchemaPlace& place) {
    const bool is_resource = &schema == &root_ || schema.embedded_resource;
    for (const auto& [name, property] : schema.properties) {
      SchemaPlace inner = Inside(place, Keyed(".properties", name), 1);
      if (is_resource ? IsResourceField(name) : !place.in_resource_fields.empty())
        inner.in_resource_fields.push_back(name);
      Visit(*property, std::move(inner));
    }
    if (schema.additional != nullptr) {
      SchemaPlace inner = Inside(place, ".additionalProperties", schema.rules().max_properties);
      inner.in_map = true;
      Visit(*schema.additional, std::move(inner));
    }
    if (schema.items == nullptr) return;
    SchemaPlace inner = Inside(place, ".items", schema.rules().max_items);
    if (schema.list_type != StructuralSchema::ListType::kMap && inner.uncorrelated.empty())
      inner.uncorrelated = place.path;
    if (!place.in_resource_fields.empty()) inner.in_resource_fields.emplace_back();
    Visit(*schema.items, std::move(inner));
  }

  static SchemaPlace Inside(SchemaPlace place, const std::string& step,
                            std::optional<int64_t> count) {
    place.path += step;
    if (!count) place.repeats.reset();
    if (place.repeats)
      place.repeats = cel::SaturatingMultiply(*place.repeats,
                                              static_cast<uint64_t>(std::max<int64_t>(*count, 0)));
    return place;
  }

  void CheckRule(const StructuralSchema& schema, const NodeRules& node, size_t index,
                 const SchemaPlace& place, FieldErrors& errors) {
    const SchemaRule& rule = schema.rules().expressions[index];
    const CompiledRule& compiled = node.rules[index];
    const std::string at = Indexed(place.path + ".x-kubernetes-validations", index);
    if (!compiled.uses_old_self() && rule.optional_old_self)
      AddInvalid(errors, at + ".optionalOldSelf", *rule.optional_old_self,
                 "may not be set if oldSelf is not used in rule");
    if (!compiled.program.ok())
      return AddInvalid(errors, at + ".rule", rule.rule,
                        std::string(compiled.program.status().message()));
    const uint64_t repeats = place.repeats.value_or(kRequestBytes / (node.min_json_bytes + 1));
    Charge(cel::SaturatingMultiply((*compiled.program)->MaxCost(*node.type), repeats), at, "rule",
           errors);
    if (!compiled.message.ok()) {
      AddInvalid(errors, at + ".messageExpression", rule.message_expression,
                 std::string(compiled.message.status().message()));
    } else if (*compiled.message != nullptr) {
      Charge((*compiled.message)->MaxCost(*node.type), at, "messageExpression", errors);
    }
    if (compiled.uses_old_self() && !place.uncorrelated.empty())
      AddInvalid(errors, at + ".rule", rule.rule,
                 "oldSelf cannot be used on the uncorrelatable portion of the schema within " +
                     place.uncorrelated);
  }

  void Charge(uint64_t cost, const std::string& at, const char* part, FieldErrors& errors) {
    total_cost_ = cel::SaturatingAdd(total_cost_, cost);
    if (cost >= kMaxSchemaCost / 100) costliest_.emplace(cost, StrCat(at, ".", part));
    if (costliest_.size() > kMaxCostliestRules) costliest_.erase(std::prev(costliest_.end()));
    if (cost > kMaxRuleCost)
      AddForbidden(errors, StrCat(at, ".", part),
                   OverBudget(StrCat("estimated ", part, " cost"), cost, kMaxRuleCost));
  }

  void CheckDefault(const StructuralSchema& schema, const SchemaPlace& place, FieldErrors& errors) {
    const std::string at = place.path + ".default";
    const Json& value = *schema.default_value;
    Json pruned = value;
    const size_t before = errors.size();
    bool has_unknown_fields = false;
    if (!place.in_resource_fields.empty()) {
      CheckDefaultInResourceFields(value, place, errors);
    } else if (&schema == &root_) {
      has_unknown_fields = PruneCustomObject(schema, pruned).has_unknown_content;
      CheckDefaultResource(value, at, errors);
    } else {
      has_unknown_fields = CheckDefaultResources(schema, pruned, at, errors).has_unknown_content;
    }
    if (errors.size() == before)
      ValidateValues(schema, value.is_number() ? pruned : value, {}, at, errors);
    // It must pass when it is created, and when an update leaves it as it is.
    for (const Correlation& old : {Correlation(), Correlation(schema, value, &value)}) {
      if (errors.size() == before && budget_.ok())
        ValidateRules(rules_, schema, value, old, at, budget_, errors);
    }
    if (has_unknown_fields) AddInvalid(errors, at, value, "must not have unknown fields");
  }

  const StructuralSchema& root_;
  const RuleSet rules_;
  SchemaErrors& errors_;
  std::set<std::string> bad_keywords_;  // their paths
  std::multimap<uint64_t, std::string, std::greater<>> costliest_;
  cel::Budget budget_{cel::kObjectCostLimit};
  uint64_t total_cost_ = 0;
};

}  // namespace

void ValidateRulesAndDefaults(const StructuralSchema& schema, const std::string& path,
                              cel::CompileBudget& budget, SchemaErrors& errors) {
  RuleChecker checker(schema, budget, errors);
  checker.Visit(schema, {path});
  checker.CheckTotalCost(path);
}

}  // namespace pintle::model
