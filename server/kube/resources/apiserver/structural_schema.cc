#include "server/kube/resources/apiserver/structural_schema.h"

#include <re2/re2.h>

#include <algorithm>

#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

using Type = StructuralSchema::Type;

constexpr std::string_view kValidations = "x-kubernetes-validations";
constexpr std::string_view kListMapKeys = "x-kubernetes-list-map-keys";

Type TypeNamed(std::string_view name) {
  static constexpr std::pair<std::string_view, Type> kTypes[] = {
      {"object", Type::kObject},   {"array", Type::kArray},   {"string", Type::kString},
      {"integer", Type::kInteger}, {"number", Type::kNumber}, {"boolean", Type::kBoolean}};
  for (const auto& [known, type] : kTypes) {
    if (name == known) return type;
  }
  return Type::kAny;
}

bool FlagAt(const Json& schema, std::string_view name) { return At(schema, {name}) == true; }

std::optional<double> NumberAt(const Json& schema, std::string_view name) {
  const Json& value = At(schema, {name});
  return value.is_number() ? std::optional<double>(value.get<double>()) : std::nullopt;
}

std::optional<int64_t> CountAt(const Json& schema, std::string_view name) {
  const Json& value = At(schema, {name});
  return value.is_number() ? std::optional<int64_t>(value.get<int64_t>()) : std::nullopt;
}

std::vector<StructuralSchemaPtr> ParseAlternatives(const Json& schemas) {
  std::vector<StructuralSchemaPtr> parsed;
  for (const Json& each : schemas) parsed.push_back(ParseStructuralSchema(each));
  return parsed;
}

// Whether there is any need for rules at all: most fields have none.
bool NeedsRules(const Json& schema) {
  static constexpr std::string_view kNames[] = {
      "minimum",  "maximum",  "multipleOf",    "minLength",   "maxLength",
      "minItems", "maxItems", "minProperties", "uniqueItems", "format",
      "pattern",  "enum",     "maxProperties", "required",    "allOf",
      "anyOf",    "oneOf",    "not",           kValidations,  kListMapKeys};
  return std::any_of(std::begin(kNames), std::end(kNames),
                     [&](std::string_view name) { return schema.contains(name); });
}

std::shared_ptr<const CelExpression> ParsedOrNull(const Json& text) {
  if (!text.is_string()) return nullptr;
  absl::StatusOr<std::shared_ptr<const CelExpression>> parsed =
      CelExpression::Parse(text.get_ref<const std::string&>());
  return parsed.ok() ? *std::move(parsed) : nullptr;
}

std::vector<SchemaRule> ParseExpressions(const Json& validations) {
  std::vector<SchemaRule> rules;
  for (const Json& each : validations) {
    SchemaRule rule{StringAt(each, {"rule"}),    ParsedOrNull(At(each, {"rule"})),
                    StringAt(each, {"message"}), ParsedOrNull(At(each, {"messageExpression"})),
                    StringAt(each, {"reason"}),  StringAt(each, {"fieldPath"})};
    if (rule.expression != nullptr) rules.push_back(std::move(rule));
  }
  return rules;
}

std::unique_ptr<const ValueRules> ParseRules(const Json& schema) {
  if (!NeedsRules(schema)) return nullptr;
  auto rules = std::make_unique<ValueRules>();
  rules->minimum = NumberAt(schema, "minimum");
  rules->maximum = NumberAt(schema, "maximum");
  rules->multiple_of = NumberAt(schema, "multipleOf");
  rules->exclusive_minimum = FlagAt(schema, "exclusiveMinimum");
  rules->exclusive_maximum = FlagAt(schema, "exclusiveMaximum");
  rules->min_length = CountAt(schema, "minLength");
  rules->max_length = CountAt(schema, "maxLength");
  rules->min_items = CountAt(schema, "minItems");
  rules->max_items = CountAt(schema, "maxItems");
  rules->min_properties = CountAt(schema, "minProperties");
  rules->max_properties = CountAt(schema, "maxProperties");
  rules->unique_items = FlagAt(schema, "uniqueItems");
  rules->format = StringAt(schema, {"format"});
  rules->pattern = StringAt(schema, {"pattern"});
  if (!rules->pattern.empty()) {
    auto expression = std::make_shared<const re2::RE2>(rules->pattern, re2::RE2::Quiet);
    if (expression->ok()) rules->expression = std::move(expression);
  }
  for (const Json& each : At(schema, {"enum"})) rules->allowed.push_back(each);
  for (const Json& each : At(schema, {"required"})) {
    if (each.is_string()) rules->required.push_back(each.get<std::string>());
  }
  rules->all_of = ParseAlternatives(At(schema, {"allOf"}));
  rules->any_of = ParseAlternatives(At(schema, {"anyOf"}));
  rules->one_of = ParseAlternatives(At(schema, {"oneOf"}));
  rules->expressions = ParseExpressions(At(schema, {kValidations}));
  for (const Json& key : At(schema, {kListMapKeys})) {
    if (key.is_string()) rules->list_map_keys.push_back(key.get<std::string>());
  }
  if (schema.contains("not")) rules->negated = ParseStructuralSchema(schema.at("not"));
  return rules;
}

}  // namespace

const StructuralSchema* StructuralSchema::FindProperty(std::string_view name) const {
  const auto found = std::lower_bound(
      properties.begin(), properties.end(), name,
      [](const auto& property, std::string_view wanted) { return property.first < wanted; });
  return found == properties.end() || found->first != name ? nullptr : found->second.get();
}

StructuralSchemaPtr ParseStructuralSchema(const Json& schema) {
  auto parsed = std::make_unique<StructuralSchema>();
  if (!schema.is_object()) return parsed;
  parsed->type = TypeNamed(StringAt(schema, {"type"}));
  parsed->nullable = FlagAt(schema, "nullable");
  parsed->int_or_string = FlagAt(schema, "x-kubernetes-int-or-string");
  parsed->embedded_resource = FlagAt(schema, "x-kubernetes-embedded-resource");
  parsed->keeps_unknown_fields = FlagAt(schema, "x-kubernetes-preserve-unknown-fields");
  if (const Json& properties = At(schema, {"properties"}); properties.is_object()) {
    // An object's members are sorted already.
    for (auto it = properties.begin(); it != properties.end(); ++it)
      parsed->properties.emplace_back(it.key(), ParseStructuralSchema(*it));
  }
  const Json& additional = At(schema, {"additionalProperties"});
  parsed->any_additional = additional == true;
  if (additional.is_object()) parsed->additional = ParseStructuralSchema(additional);
  if (const Json& items = At(schema, {"items"}); items.is_object())
    parsed->items = ParseStructuralSchema(items);
  if (const auto found = schema.find("default"); found != schema.end())
    parsed->default_value = std::make_unique<const Json>(*found);
  parsed->rules = ParseRules(schema);
  return parsed;
}

std::string FindUnsupportedRule(const Json& schema) {
  for (const Json& each : At(schema, {kValidations})) {
    for (const char* name : {"rule", "messageExpression"}) {
      const std::string text = StringAt(each, {name});
      if (text.empty()) continue;
      const absl::Status parsed = CelExpression::Parse(text).status();
      if (!parsed.ok()) return text + ": " + std::string(parsed.message());
    }
  }
  if (!schema.is_structured()) return {};
  for (const Json& part : schema) {
    std::string found = FindUnsupportedRule(part);
    if (!found.empty()) return found;
  }
  return {};
}

}  // namespace pintle::server::kube
