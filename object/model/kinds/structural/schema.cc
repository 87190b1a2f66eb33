#include "object/model/kinds/structural/schema.h"

#include <re2/re2.h>

#include <algorithm>

#include "object/model/cel/library/regex.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr std::string_view kSchemaTypeNames[] = {"",        "object", "array",  "string",
                                                 "integer", "number", "boolean"};

bool FlagAt(const Json& schema, std::string_view name) { return At(schema, {name}) == true; }

std::optional<bool> OptionalFlagAt(const Json& schema, std::string_view name) {
  const Json& value = At(schema, {name});
  return value.is_boolean() ? std::optional(value.get<bool>()) : std::nullopt;
}

template <typename Number>
std::optional<Number> NumberAt(const Json& schema, std::string_view name) {
  const Json& value = At(schema, {name});
  const bool fits = std::is_integral_v<Number> ? value.is_number_integer() : value.is_number();
  return fits ? std::optional(value.get<Number>()) : std::nullopt;
}

// Most fields have none.
bool NeedsRules(const Json& schema) {
  static constexpr std::string_view kNames[] = {"minimum",
                                                "maximum",
                                                "multipleOf",
                                                "minLength",
                                                "maxLength",
                                                "minItems",
                                                "maxItems",
                                                "minProperties",
                                                "maxProperties",
                                                "format",
                                                "pattern",
                                                "enum",
                                                "required",
                                                "allOf",
                                                "anyOf",
                                                "oneOf",
                                                "not",
                                                "x-kubernetes-validations",
                                                "x-kubernetes-list-map-keys"};
  return std::ranges::any_of(kNames, [&](std::string_view name) { return schema.contains(name); });
}

std::unique_ptr<const ValueRules> ParseRules(const Json& schema, cel::CompileBudget& budget) {
  if (!NeedsRules(schema)) return nullptr;
  auto rules = std::make_unique<ValueRules>();
  rules->minimum = NumberAt<double>(schema, "minimum");
  rules->maximum = NumberAt<double>(schema, "maximum");
  rules->multiple_of = NumberAt<double>(schema, "multipleOf");
  rules->exclusive_minimum = FlagAt(schema, "exclusiveMinimum");
  rules->exclusive_maximum = FlagAt(schema, "exclusiveMaximum");
  rules->min_length = NumberAt<int64_t>(schema, "minLength");
  rules->max_length = NumberAt<int64_t>(schema, "maxLength");
  rules->min_items = NumberAt<int64_t>(schema, "minItems");
  rules->max_items = NumberAt<int64_t>(schema, "maxItems");
  rules->min_properties = NumberAt<int64_t>(schema, "minProperties");
  rules->max_properties = NumberAt<int64_t>(schema, "maxProperties");
  rules->format = StringAt(schema, {"format"});
  rules->format_check = FindStringFormat(rules->format);
  rules->pattern = StringAt(schema, {"pattern"});
  if (!rules->pattern.empty() && budget.regex_instructions >= 0)
    rules->expression = cel::CompileRegex(rules->pattern, budget);
  for (const Json& each : At(schema, {"enum"})) rules->allowed.push_back(each);
  rules->required = StringsOf(At(schema, {"required"}));
  rules->list_map_keys = StringsOf(At(schema, {"x-kubernetes-list-map-keys"}));
  for (const auto& [name, list] :
       {std::pair("allOf", &rules->all_of), std::pair("anyOf", &rules->any_of),
        std::pair("oneOf", &rules->one_of)}) {
    for (const Json& each : At(schema, {name}))
      list->push_back(ParseStructuralSchema(each, budget));
  }
  if (schema.contains("not")) rules->negated = ParseStructuralSchema(schema.at("not"), budget);
  for (const Json& each : At(schema, {"x-kubernetes-validations"})) {
    rules->expressions.push_back({StringAt(each, {"rule"}), StringAt(each, {"message"}),
                                  StringAt(each, {"messageExpression"}), StringAt(each, {"reason"}),
                                  StringAt(each, {"fieldPath"}),
                                  OptionalFlagAt(each, "optionalOldSelf")});
  }
  return rules;
}

}  // namespace

const ValueRules& StructuralSchema::rules() const {
  static const ValueRules& none = *new ValueRules;
  return value_rules == nullptr ? none : *value_rules;
}

const StructuralSchema* StructuralSchema::FindProperty(std::string_view name) const {
  const auto found = std::lower_bound(
      properties.begin(), properties.end(), name,
      [](const auto& property, std::string_view wanted) { return property.first < wanted; });
  return found == properties.end() || found->first != name ? nullptr : found->second.get();
}

const StructuralSchema* StructuralSchema::FindMember(std::string_view name) const {
  const StructuralSchema* property = FindProperty(name);
  return property != nullptr ? property : additional.get();
}

std::string_view StructuralSchema::type_name() const {
  return kSchemaTypeNames[static_cast<size_t>(type)];
}

StructuralSchemaPtr ParseStructuralSchema(const Json& schema, cel::CompileBudget& budget) {
  auto parsed = std::make_unique<StructuralSchema>();
  if (!schema.is_object()) return parsed;
  const auto* type = std::ranges::find(kSchemaTypeNames, StringAt(schema, {"type"}));
  if (type != std::end(kSchemaTypeNames))
    parsed->type = static_cast<StructuralSchema::Type>(type - kSchemaTypeNames);
  const std::string list_type = StringAt(schema, {"x-kubernetes-list-type"});
  if (list_type == "set") parsed->list_type = StructuralSchema::ListType::kSet;
  if (list_type == "map") parsed->list_type = StructuralSchema::ListType::kMap;
  parsed->atomic_map = StringAt(schema, {"x-kubernetes-map-type"}) == "atomic";
  parsed->nullable = FlagAt(schema, "nullable");
  parsed->int_or_string = FlagAt(schema, "x-kubernetes-int-or-string");
  parsed->embedded_resource = FlagAt(schema, "x-kubernetes-embedded-resource");
  parsed->keeps_unknown_fields = FlagAt(schema, "x-kubernetes-preserve-unknown-fields");
  parsed->any_additional = OptionalFlagAt(schema, "additionalProperties");
  if (const Json& value = At(schema, {"default"}); !value.is_null())
    parsed->default_value = std::make_unique<const Json>(value);
  parsed->value_rules = ParseRules(schema, budget);
  parsed->has_expressions = !parsed->rules().expressions.empty();
  parsed->has_defaults = parsed->default_value != nullptr;
  parsed->has_untyped_fields =
      parsed->keeps_unknown_fields || parsed->any_additional || parsed->embedded_resource;
  const auto parse_part = [&](const Json& part) -> StructuralSchemaPtr {
    if (!part.is_object()) return nullptr;
    StructuralSchemaPtr child = ParseStructuralSchema(part, budget);
    parsed->has_expressions = parsed->has_expressions || child->has_expressions;
    parsed->has_defaults = parsed->has_defaults || child->has_defaults;
    parsed->has_untyped_fields = parsed->has_untyped_fields || child->has_untyped_fields;
    return child;
  };
  for (const auto& [name, property] : At(schema, {"properties"}).items()) {  // sorted already
    if (property.is_object()) parsed->properties.emplace_back(name, parse_part(property));
  }
  parsed->additional = parse_part(At(schema, {"additionalProperties"}));
  parsed->items = parse_part(At(schema, {"items"}));
  return parsed;
}

bool IsResourceField(std::string_view name) {
  return name == "apiVersion" || name == "kind" || name == "metadata";
}

std::string ChildPath(std::string_view parent, std::string_view name) {
  return StrCat(parent, parent.empty() ? "" : ".", name);
}

}  // namespace pintle::model
