// What makes a schema structural: every field has a type where it stands, not within anyOf and its
// kin, so that unknown fields can be told and cut.
#include <re2/re2.h>

#include <initializer_list>

#include "server/kube/resources/apiserver/structural_schema.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kIntOrString = "x-kubernetes-int-or-string";
constexpr const char* kKeepsUnknown = "x-kubernetes-preserve-unknown-fields";
constexpr const char* kEmbedded = "x-kubernetes-embedded-resource";

enum class SchemaLevel { kRoot, kItem, kField };

bool IsSet(const Json& schema, const char* name) { return At(schema, {name}) == true; }

class StructureChecker {
 public:
  explicit StructureChecker(FieldErrors& errors) : errors_(errors) {}

  void Check(const Json& schema, SchemaLevel level, const std::string& at);

 private:
  void CheckKeywords(const Json& schema, const std::string& at);
  void CheckExtensions(const Json& schema, const std::string& at);
  void CheckType(const Json& schema, SchemaLevel level, const std::string& at);
  void CheckMetadata(const Json& schema, SchemaLevel level, const std::string& at);
  void CheckList(const Json& schema, const std::string& at);
  void CheckMap(const Json& schema, SchemaLevel level, const std::string& at);
  // `owner`: the schema outside of any junctor that `nested` restricts; null when it has none.
  void CheckJunctors(const Json& schema, const Json& owner, const std::string& at,
                     const std::string& owner_at);
  void CheckNested(const Json& nested, const Json& owner, const std::string& at,
                   const std::string& owner_at, bool may_have_type);

  FieldErrors& errors_;
};

// JSON Schema's keywords that Kubernetes does not take.
void StructureChecker::CheckKeywords(const Json& schema, const std::string& at) {
  for (const char* name : {"$ref", "definitions", "dependencies", "patternProperties", "id",
                           "additionalItems", "$schema"}) {
    if (!At(schema, {name}).empty())
      AddForbidden(errors_, at + "." + name, std::string(name) + " is not supported");
  }
  if (StringAt(schema, {"type"}) == "null")
    AddForbidden(errors_, at + ".type",
                 "type cannot be set to null, use nullable as an alternative");
  if (IsSet(schema, "uniqueItems"))
    AddForbidden(
        errors_, at + ".uniqueItems",
        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  const Json& validations = At(schema, {"x-kubernetes-validations"});
  for (size_t i = 0; i < validations.size(); ++i) {
    const std::string rule = StringAt(validations[i], {"rule"});
    const std::string here = Indexed(at + ".x-kubernetes-validations", i) + ".rule";
    const absl::Status parsed = CelExpression::Parse(rule).status();
    if (rule.empty()) {
      AddRequired(errors_, here, "rule is not specified");
    } else if (absl::IsInvalidArgument(parsed)) {
      AddInvalid(errors_, here, rule, "compilation failed: " + std::string(parsed.message()));
    }
  }
  const std::string pattern = StringAt(schema, {"pattern"});
  if (pattern.empty()) return;
  const re2::RE2 expression(pattern, re2::RE2::Quiet);
  if (!expression.ok())
    AddInvalid(errors_, at + ".pattern", pattern,
               "must be a valid regular expression, but isn't: " + expression.error());
}

void StructureChecker::CheckExtensions(const Json& schema, const std::string& at) {
  if (!IsSet(schema, kIntOrString)) return;
  for (const char* name : {kKeepsUnknown, kEmbedded}) {
    if (IsSet(schema, name))
      AddInvalid(errors_, at + "." + name, true,
                 "must be false if x-kubernetes-int-or-string is true");
  }
}

void StructureChecker::CheckType(const Json& schema, SchemaLevel level, const std::string& at) {
  const std::string type = StringAt(schema, {"type"});
  if (IsSet(schema, kEmbedded) && type != "object") {
    constexpr const char* kWhy = "must be object if x-kubernetes-embedded-resource is true";
    if (type.empty()) return AddRequired(errors_, at + ".type", kWhy);
    return AddInvalid(errors_, at + ".type", type, kWhy);
  }
  if (type.empty()) {
    if (IsSet(schema, kIntOrString) || IsSet(schema, kKeepsUnknown)) return;
    const char* where = level == SchemaLevel::kRoot ? "must not be empty at the root"
                        : level == SchemaLevel::kItem
                            ? "must not be empty for specified array items"
                            : "must not be empty for specified object fields";
    return AddRequired(errors_, at + ".type", where);
  }
  if (level == SchemaLevel::kRoot && type != "object")
    AddInvalid(errors_, at + ".type", type, "must be object at the root");
}

// What every object has is not the definition's to shape.
void StructureChecker::CheckMetadata(const Json& schema, SchemaLevel level, const std::string& at) {
  if (level != SchemaLevel::kRoot && !IsSet(schema, kEmbedded)) return;
  const Json& properties = At(schema, {"properties"});
  for (const auto& [name, type] : {std::pair("kind", "string"), std::pair("apiVersion", "string"),
                                   std::pair("metadata", "object")}) {
    const Json& property = At(properties, {name});
    const std::string is = StringAt(property, {"type"});
    if (!property.is_null() && is != type)
      AddInvalid(errors_, Keyed(at + ".properties", name) + ".type", is,
                 std::string("must be ") + type);
  }
  if (level != SchemaLevel::kRoot) return;
  const Json& metadata = At(properties, {"metadata", "properties"});
  for (auto it = metadata.begin(); it != metadata.end(); ++it) {
    if (it.key() == "name" || it.key() == "generateName") continue;
    return AddForbidden(errors_, Keyed(at + ".properties", "metadata"),
                        "must not specify anything other than name and generateName, but metadata "
                        "is implicitly specified");
  }
}

void StructureChecker::CheckList(const Json& schema, const std::string& at) {
  const Json& items = At(schema, {"items"});
  if (items.is_array())
    return AddForbidden(errors_, at + ".items", "items must be a schema object and not an array");
  if (items.is_object()) {
    Check(items, SchemaLevel::kItem, at + ".items");
  } else if (StringAt(schema, {"type"}) == "array") {
    AddRequired(errors_, at + ".items", "must be specified");
  }
  const Json& list_type = At(schema, {"x-kubernetes-list-type"});
  if (list_type.is_null()) return;
  if (list_type != "atomic" && list_type != "set" && list_type != "map")
    return AddNotSupported(errors_, at + ".x-kubernetes-list-type", list_type,
                           {"atomic", "map", "set"});
  const Json& keys = At(schema, {"x-kubernetes-list-map-keys"});
  if (list_type != "map") return;
  if (keys.empty())
    return AddRequired(errors_, at + ".x-kubernetes-list-map-keys",
                       "must not be empty if x-kubernetes-list-type is map");
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string key = keys[i].is_string() ? keys[i].get<std::string>() : "";
    const Json& property = At(items, {"properties", key});
    const Json& required = At(items, {"required"});
    if (property.is_null()) {
      AddInvalid(errors_, Indexed(at + ".x-kubernetes-list-map-keys", i), keys[i],
                 "entries must all be names of item properties");
    } else if (!property.contains("default") &&
               std::find(required.begin(), required.end(), keys[i]) == required.end()) {
      AddRequired(errors_, Keyed(at + ".items.properties", key) + ".default",
                  "this property is in x-kubernetes-list-map-keys, so it must have a default or be "
                  "a required property");
    }
  }
}

void StructureChecker::CheckMap(const Json& schema, SchemaLevel level, const std::string& at) {
  const Json& properties = At(schema, {"properties"});
  const Json& additional = At(schema, {"additionalProperties"});
  if (!additional.is_null()) {
    const std::string here = at + ".additionalProperties";
    if (level == SchemaLevel::kRoot) AddForbidden(errors_, here, "must not be used at the root");
    if (!properties.empty() && additional != true)
      AddForbidden(errors_, here, "additionalProperties and properties are mutual exclusive");
    if (IsSet(schema, kEmbedded))
      AddForbidden(errors_, here, "must not be used if x-kubernetes-embedded-resource is set");
    if (additional.is_object()) Check(additional, SchemaLevel::kField, here);
  }
  for (auto it = properties.begin(); it != properties.end(); ++it)
    Check(*it, SchemaLevel::kField, Keyed(at + ".properties", it.key()));
  if (IsSet(schema, kEmbedded) && !IsSet(schema, kKeepsUnknown) && properties.empty())
    AddRequired(errors_, at + ".properties",
                "must not be empty if x-kubernetes-embedded-resource is true without "
                "x-kubernetes-preserve-unknown-fields");
}

void StructureChecker::CheckNested(const Json& nested, const Json& owner, const std::string& at,
                                   const std::string& owner_at, bool may_have_type) {
  if (owner.is_null()) AddRequired(errors_, owner_at, "because it is defined in " + at);
  for (const char* name : {"type", "title", "description", "x-kubernetes-list-map-keys"}) {
    if (may_have_type && std::string_view(name) == "type") continue;
    if (!At(nested, {name}).empty())
      AddForbidden(errors_, at + "." + name, "must be empty to be structural");
  }
  for (const char* name : {"additionalProperties", "default", "x-kubernetes-list-type"}) {
    if (nested.contains(name))
      AddForbidden(errors_, at + "." + name, "must be undefined to be structural");
  }
  for (const char* name : {"nullable", kKeepsUnknown, kEmbedded, kIntOrString}) {
    if (IsSet(nested, name))
      AddForbidden(errors_, at + "." + name, "must be false to be structural");
  }
  CheckKeywords(nested, at);
  CheckJunctors(nested, owner, at, owner_at);
  if (const Json& items = At(nested, {"items"}); items.is_object())
    CheckNested(items, At(owner, {"items"}), at + ".items", owner_at + ".items", false);
  const Json& properties = At(nested, {"properties"});
  for (auto it = properties.begin(); it != properties.end(); ++it) {
    const std::string here = Keyed(at + ".properties", it.key());
    if (it.key() == "metadata")
      AddForbidden(errors_, here, "must not be specified in a nested context");
    CheckNested(*it, At(owner, {"properties", it.key()}), here,
                Keyed(owner_at + ".properties", it.key()), false);
  }
}

void StructureChecker::CheckJunctors(const Json& schema, const Json& owner, const std::string& at,
                                     const std::string& owner_at) {
  // "anyOf: [type: integer, type: string]" is how an int-or-string may say so twice.
  const bool int_or_string = IsSet(owner, kIntOrString);
  for (const char* junctor : {"allOf", "anyOf", "oneOf"}) {
    const Json& alternatives = At(schema, {junctor});
    for (size_t i = 0; i < alternatives.size(); ++i) {
      if (alternatives[i].is_object())
        CheckNested(alternatives[i], owner, Indexed(at + "." + junctor, i), owner_at,
                    int_or_string);
    }
  }
  if (const Json& negated = At(schema, {"not"}); negated.is_object())
    CheckNested(negated, owner, at + ".not", owner_at, false);
}

void StructureChecker::Check(const Json& schema, SchemaLevel level, const std::string& at) {
  if (!schema.is_object()) return;
  CheckKeywords(schema, at);
  CheckExtensions(schema, at);
  CheckType(schema, level, at);
  CheckMetadata(schema, level, at);
  CheckList(schema, at);
  CheckMap(schema, level, at);
  CheckJunctors(schema, schema, at, at);
}

}  // namespace

void ValidateStructuralSchema(const Json& schema, const std::string& field, FieldErrors& errors) {
  StructureChecker(errors).Check(schema, SchemaLevel::kRoot, field);
}

}  // namespace pintle::server::kube
