#include "server/kube/resources/structural/rule_checks.h"

#include <optional>

#include "absl/strings/str_format.h"
#include "object/text.h"
#include "server/kube/cel/library/overload.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/structural/field_path.h"
#include "server/kube/resources/structural/object_validation.h"
#include "server/kube/resources/structural/rules.h"
#include "server/kube/resources/structural/values.h"

namespace pintle::server::kube {
namespace {

constexpr uint64_t kMaxRuleCost = 10'000'000, kMaxSchemaCost = 100'000'000;
constexpr uint64_t kRequestBytes = uint64_t{3} << 20;

struct SchemaPlace {
  std::string path;
  std::optional<uint64_t> repeats = 1;  // how often it can occur in an object; nothing: unbounded
  std::string uncorrelated{};           // the outermost list whose items have no old values
  bool in_resource_fields = false;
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
  if (!rule.reason.empty() && rule.reason != "FieldValueInvalid" &&
      rule.reason != "FieldValueForbidden" && rule.reason != "FieldValueRequired" &&
      rule.reason != "FieldValueDuplicate")
    AddNotSupported(
        errors, at + ".reason", rule.reason,
        {"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"});
  if (!ResolveFieldPath(schema, rule.field_path).ok())
    AddInvalid(errors, at + ".fieldPath", rule.field_path, "must be a valid path");
}

class RuleChecker {
 public:
  RuleChecker(const StructuralSchema& root, cel::CompileBudget& budget, FieldErrors& errors)
      : root_(root), rules_(root, /*is_stored=*/false, budget), errors_(errors) {}

  void Visit(const StructuralSchema& schema, const SchemaPlace& place) {
    if (errors_.full()) return;
    if (const NodeRules* node = rules_.Find(schema)) {
      for (size_t i = 0; i < node->rules.size(); ++i) CheckRule(schema, *node, i, place);
    }
    if (schema.default_value != nullptr) CheckDefault(schema, place);
    for (const auto& [name, property] : schema.properties) {
      SchemaPlace inner = Inside(place, Keyed(".properties", name), 1);
      if (IsResourceField(name) && (&schema == &root_ || schema.embedded_resource))
        inner.in_resource_fields = true;
      Visit(*property, inner);
    }
    if (schema.additional != nullptr)
      Visit(*schema.additional,
            Inside(place, ".additionalProperties", schema.rules().max_properties));
    if (schema.items == nullptr) return;
    SchemaPlace inner = Inside(place, ".items", schema.rules().max_items);
    if (schema.list_type != StructuralSchema::ListType::kMap && inner.uncorrelated.empty())
      inner.uncorrelated = place.path;
    Visit(*schema.items, inner);
  }

  uint64_t total_cost() const { return total_cost_; }

 private:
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
                 const SchemaPlace& place) {
    const SchemaRule& rule = schema.rules().expressions[index];
    const CompiledRule& compiled = node.rules[index];
    const std::string at = Indexed(place.path + ".x-kubernetes-validations", index);
    CheckRuleFields(schema, rule, at, errors_);
    if (!compiled.program.ok()) {
      if (!Trim(rule.rule).empty())
        AddInvalid(errors_, at + ".rule", rule.rule,
                   std::string(compiled.program.status().message()));
      return;
    }
    const uint64_t repeats = place.repeats.value_or(kRequestBytes / (node.min_json_bytes + 1));
    Charge(cel::SaturatingMultiply((*compiled.program)->MaxCost(*node.type), repeats), at, "rule");
    if (!compiled.message.ok()) {
      AddInvalid(errors_, at + ".messageExpression", rule.message_expression,
                 std::string(compiled.message.status().message()));
    } else if (*compiled.message != nullptr) {
      Charge((*compiled.message)->MaxCost(*node.type), at, "messageExpression");
    }
    if (compiled.uses_old_self() && !place.uncorrelated.empty())
      AddInvalid(errors_, at + ".rule", rule.rule,
                 "oldSelf cannot be used on the uncorrelatable portion of the schema within " +
                     place.uncorrelated);
    if (!compiled.uses_old_self() && rule.optional_old_self)
      AddInvalid(errors_, at + ".optionalOldSelf", *rule.optional_old_self,
                 "may not be set if oldSelf is not used in rule");
  }

  void Charge(uint64_t cost, const std::string& at, const char* part) {
    total_cost_ = cel::SaturatingAdd(total_cost_, cost);
    if (cost > kMaxRuleCost)
      AddForbidden(errors_, StrCat(at, ".", part),
                   OverBudget(StrCat("estimated ", part, " cost"), cost, kMaxRuleCost));
  }

  void CheckDefault(const StructuralSchema& schema, const SchemaPlace& place) {
    const std::string at = place.path + ".default";
    const Json& value = *schema.default_value;
    Json pruned = value;
    const PruneReport report =
        &schema == &root_ ? PruneCustomObject(schema, pruned) : PruneCustomValue(schema, pruned);
    if (!report.error.empty()) return AddInvalid(errors_, at, value, report.error);
    if (report.has_unknown_content && !place.in_resource_fields)
      AddInvalid(errors_, at, value, "must not have unknown fields");
    const size_t before = errors_.size();
    ValidateEmbeddedResources(schema, pruned, {}, at, errors_);
    ValidateValues(schema, value.is_number() ? pruned : value, {}, at, errors_);
    if (errors_.size() == before && budget_.ok())
      ValidateRules(rules_, schema, value, {}, at, budget_, errors_);
  }

  const StructuralSchema& root_;
  const RuleSet rules_;
  FieldErrors& errors_;
  cel::Budget budget_{cel::kObjectCostLimit};
  uint64_t total_cost_ = 0;
};

}  // namespace

void ValidateRulesAndDefaults(const StructuralSchema& schema, const std::string& path,
                              cel::CompileBudget& budget, FieldErrors& errors) {
  RuleChecker checker(schema, budget, errors);
  checker.Visit(schema, {path});
  if (checker.total_cost() > kMaxSchemaCost)
    AddForbidden(
        errors, path,
        OverBudget("x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
                   checker.total_cost(), kMaxSchemaCost));
}

}  // namespace pintle::server::kube
