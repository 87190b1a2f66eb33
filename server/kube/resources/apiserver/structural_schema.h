// StructuralSchema: the shape of a custom resource, as its definition's openAPIV3Schema gives it.
//
// What is asked of it for every object is parsed once (a definition may have ten thousand fields:
// what is rare stands apart, in ValueRules). Whether a text is a structural schema at all is asked
// when the definition is written. Immutable; any thread.
// Source: JSON Schema as OpenAPI 3.0 has it, with Kubernetes' extensions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/kube/cel/expression.h"
#include "server/kube/resources/resource.h"

namespace re2 {
class RE2;
}

namespace pintle::server::kube {

struct Definition;  // openapi/schema.h
struct StructuralSchema;
using StructuralSchemaPtr = std::unique_ptr<const StructuralSchema>;

// One of x-kubernetes-validations.
struct SchemaRule {
  std::string rule;
  std::shared_ptr<const CelExpression> expression;
  std::string message;
  std::shared_ptr<const CelExpression> message_expression;  // null: none
  std::string reason;                                       // "FieldValueForbidden"; empty: invalid
  std::string field_path;  // of the field to blame, below the value
};

// What values must fulfil beyond their type.
struct ValueRules {
  std::optional<double> minimum, maximum, multiple_of;
  bool exclusive_minimum = false, exclusive_maximum = false;
  std::optional<int64_t> min_length, max_length, min_items, max_items, min_properties,
      max_properties;
  bool unique_items = false;
  std::string format;
  std::string pattern;
  std::shared_ptr<const re2::RE2> expression;  // of `pattern`; null: none
  std::vector<Json> allowed;                   // enum
  std::vector<std::string> required;
  std::vector<StructuralSchemaPtr> all_of, any_of, one_of;
  StructuralSchemaPtr negated;             // not
  std::vector<SchemaRule> expressions;     // those that can be evaluated
  std::vector<std::string> list_map_keys;  // what tells the items of a list apart
};

struct StructuralSchema {
  enum class Type : uint8_t { kAny, kObject, kArray, kString, kInteger, kNumber, kBoolean };
  Type type = Type::kAny;
  bool nullable = false;
  bool int_or_string = false;
  bool embedded_resource = false;
  bool keeps_unknown_fields = false;
  bool any_additional = false;  // additionalProperties: true

  std::vector<std::pair<std::string, StructuralSchemaPtr>> properties;  // sorted by name
  StructuralSchemaPtr additional;                                       // of the values of a map
  StructuralSchemaPtr items;
  std::unique_ptr<const Json> default_value;
  std::unique_ptr<const ValueRules> rules;

  const StructuralSchema* FindProperty(std::string_view name) const;
};

// What a custom resource's row has instead of a definition in the built-in schema.
struct CustomShape {
  StructuralSchemaPtr schema;
  std::shared_ptr<const Definition> merge;  // custom/merge_definition.h
  std::string openapi;  // the text it was made of: for documents, which few ask for
};

// `schema`: an openAPIV3Schema. What is wrong with it is passed over.
StructuralSchemaPtr ParseStructuralSchema(const Json& schema);

// What is wrong with it, in upstream's words.
void ValidateStructuralSchema(const Json& schema, const std::string& field, FieldErrors& errors);

// Why a rule of x-kubernetes-validations cannot be evaluated here: the first such; empty: all can.
std::string FindUnsupportedRule(const Json& schema);

}  // namespace pintle::server::kube
