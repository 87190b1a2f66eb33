// StructuralSchema: a CRD's openAPIV3Schema, parsed. A CRD may have ten thousand fields, so what is
// rare stands apart in ValueRules. Immutable; any thread.
// Source: JSON Schema as OpenAPI 3.0 has it, with Kubernetes' extensions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "object/model/cel/environment.h"
#include "object/model/formats/string_formats.h"
#include "object/model/kinds/resource.h"

namespace re2 {
class RE2;
}

namespace pintle::model {

struct StructuralSchema;
using StructuralSchemaPtr = std::unique_ptr<const StructuralSchema>;

// One of x-kubernetes-validations, as written.
struct SchemaRule {
  std::string rule, message, message_expression, reason, field_path;
  std::optional<bool> optional_old_self;
};

// What values must fulfil beyond their type.
struct ValueRules {
  std::optional<double> minimum, maximum, multiple_of;
  bool exclusive_minimum = false, exclusive_maximum = false;
  std::optional<int64_t> min_length, max_length, min_items, max_items, min_properties,
      max_properties;
  std::string format;
  FormatCheck format_check = nullptr;
  std::string pattern;
  std::shared_ptr<const re2::RE2> expression;  // of `pattern`; null: none, or over the budget
  std::vector<Json> allowed;                   // enum
  std::vector<std::string> required;
  std::vector<StructuralSchemaPtr> all_of, any_of, one_of;
  StructuralSchemaPtr negated;  // not
  std::vector<SchemaRule> expressions;
  std::vector<std::string> list_map_keys;
};

struct StructuralSchema {
  enum class Type : uint8_t { kAny, kObject, kArray, kString, kInteger, kNumber, kBoolean };
  enum class ListType : uint8_t { kAtomic, kSet, kMap };
  Type type = Type::kAny;
  ListType list_type = ListType::kAtomic;
  bool atomic_map = false;
  bool nullable = false;
  bool int_or_string = false;
  bool embedded_resource = false;
  bool keeps_unknown_fields = false;
  // These three: here or below.
  bool has_expressions = false;
  bool has_defaults = false;
  bool has_untyped_fields = false;       // it keeps fields that have no schema
  std::optional<bool> any_additional{};  // additionalProperties, where it is a boolean

  std::vector<std::pair<std::string, StructuralSchemaPtr>> properties;  // sorted by name
  StructuralSchemaPtr additional;                                       // of the values of a map
  StructuralSchemaPtr items;
  std::unique_ptr<const Json> default_value;
  std::unique_ptr<const ValueRules> value_rules;  // null: none

  const ValueRules& rules() const;
  const StructuralSchema* FindProperty(std::string_view name) const;
  // The property, or else the values of a map. Null: neither.
  const StructuralSchema* FindMember(std::string_view name) const;
  std::string_view type_name() const;  // empty for kAny
};

// What is wrong with `schema` is passed over (schema_validation.h finds it).
StructuralSchemaPtr ParseStructuralSchema(const Json& schema, cel::CompileBudget& budget);

// apiVersion, kind and metadata, which every resource has whatever its schema says.
bool IsResourceField(std::string_view name);

// "spec" and "replicas" give "spec.replicas"; the root is "".
std::string ChildPath(std::string_view parent, std::string_view name);

}  // namespace pintle::model
