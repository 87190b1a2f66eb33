// What makes a schema structural: every field has a type where it stands, not within anyOf and its
// kin, so that unknown fields can be told and cut.
#include "server/kube/resources/structural/schema_validation.h"

#include <re2/re2.h>

#include <algorithm>
#include <initializer_list>
#include <set>

#include "server/kube/cel/library/regex.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/structural/rule_checks.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kIntOrString = "x-kubernetes-int-or-string";
constexpr const char* kKeepsUnknown = "x-kubernetes-preserve-unknown-fields";
constexpr const char* kEmbedded = "x-kubernetes-embedded-resource";
constexpr const char* kListType = "x-kubernetes-list-type";
constexpr const char* kListKeys = "x-kubernetes-list-map-keys";
constexpr const char* kMapType = "x-kubernetes-map-type";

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
  void CheckListKeys(const Json& schema, const std::string& at);
  void RequireType(const Json& schema, const char* type, const std::string& at, const char* why);
  void ForbidDefaults(const Json& schema, const std::string& at, const std::string& where);
  void CheckMap(const Json& schema, SchemaLevel level, const std::string& at);
  // `owner`: the schema outside of any junctor that `nested` restricts; null when it has none.
  void CheckJunctors(const Json& schema, const Json& owner, const std::string& at,
                     const std::string& owner_at);
  void CheckNested(const Json& nested, const Json& owner, const std::string& at,
                   const std::string& owner_at, bool may_have_type);

  FieldErrors& errors_;
  cel::CompileBudget patterns_;
  bool checks_root_junctors_ = false;
};

// JSON Schema's keywords that Kubernetes does not take.
void StructureChecker::CheckKeywords(const Json& schema, const std::string& at) {
  for (const char* name :
       {"$ref", "definitions", "dependencies", "patternProperties", "id", "additionalItems"}) {
    if (!At(schema, {name}).empty())
      AddForbidden(errors_, at + "." + name, std::string(name) + " is not supported");
  }
  if (!At(schema, {"$schema"}).empty())
    AddForbidden(errors_, at + ".$schema", "schema is not supported");
  ValidateOneOf(schema, "type", at, {"array", "boolean", "integer", "number", "object", "string"},
                errors_);
  if (At(schema, {kKeepsUnknown}) == false)
    AddInvalid(errors_, at + "." + kKeepsUnknown, false, "must be true or undefined");
  if (StringAt(schema, {"type"}) == "null")
    AddForbidden(errors_, at + ".type",
                 "type cannot be set to null, use nullable as an alternative");
  if (IsSet(schema, "uniqueItems"))
    AddForbidden(
        errors_, at + ".uniqueItems",
        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  const std::string pattern = StringAt(schema, {"pattern"});
  if (pattern.empty() || patterns_.regex_instructions < 0) return;
  const std::shared_ptr<const re2::RE2> expression = cel::CompileRegex(pattern, patterns_);
  if (!expression->ok())
    AddInvalid(errors_, at + ".pattern", pattern,
               "must be a valid regular expression, but isn't: " + expression->error());
  if (patterns_.regex_instructions < 0)
    AddForbidden(errors_, at + ".pattern", "the regular expressions of this schema are too large");
}

void StructureChecker::RequireType(const Json& schema, const char* type, const std::string& at,
                                   const char* why) {
  const std::string is = StringAt(schema, {"type"}),
                    detail = std::string("must be ") + type + " if " + why;
  if (is.empty()) return AddRequired(errors_, at + ".type", detail);
  if (is != type) AddInvalid(errors_, at + ".type", is, detail);
}

void StructureChecker::ForbidDefaults(const Json& schema, const std::string& at,
                                      const std::string& where) {
  if (schema.contains("default"))
    AddForbidden(errors_, at + ".default", "must not be set " + where);
  for (const auto& [name, property] : At(schema, {"properties"}).items())
    ForbidDefaults(property, Keyed(at + ".properties", name), where);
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
  if (IsSet(schema, kEmbedded))
    return RequireType(schema, "object", at, "x-kubernetes-embedded-resource is true");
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
    if (level == SchemaLevel::kRoot)
      ForbidDefaults(property, Keyed(at + ".properties", name),
                     std::string("in top-level ") + name);
  }
  if (level != SchemaLevel::kRoot) return;
  Json rest = At(properties, {"metadata"});
  if (!rest.is_object()) return;
  Json& fields = MakeObject(rest, "properties");
  for (const char* name : {"name", "generateName"}) fields.erase(name);
  if (fields.empty()) rest.erase("properties");
  for (const char* name : {"type", "default", "example", "externalDocs"}) rest.erase(name);
  if (!rest.empty())
    AddForbidden(errors_, Keyed(at + ".properties", "metadata"),
                 "must not specify anything other than name and generateName, but metadata is "
                 "implicitly specified");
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
  const std::string list_type = StringAt(schema, {kListType});
  if (!At(schema, {kListKeys}).empty() && list_type != "map")
    AddInvalid(errors_, at + "." + kListType, list_type,
               "must be map if x-kubernetes-list-map-keys is non-empty");
  if (!schema.contains(kListType)) return;
  RequireType(schema, "array", at, "x-kubernetes-list-type is specified");
  if (list_type == "atomic") return;
  if (list_type != "set" && list_type != "map")
    return AddNotSupported(errors_, at + "." + kListType, list_type, {"atomic", "set", "map"});
  if (IsSet(items, "nullable"))
    AddForbidden(errors_, at + ".items.nullable",
                 "cannot be nullable when x-kubernetes-list-type is " + list_type);
  if (list_type == "map") return CheckListKeys(schema, at);
  const std::string item_type = StringAt(items, {"type"});
  const char* merge_type = item_type == "array" ? kListType : kMapType;
  const Json& merges = At(items, {merge_type});
  if (merges != "atomic" && (item_type == "object" || (item_type == "array" && !merges.is_null())))
    AddInvalid(errors_, at + ".items." + merge_type, merges,
               "must be atomic as item of a list with x-kubernetes-list-type=set");
}

void StructureChecker::CheckListKeys(const Json& schema, const std::string& at) {
  constexpr const char* kOfParent = "parent array's x-kubernetes-list-type is map";
  const Json &keys = At(schema, {kListKeys}), &items = At(schema, {"items"});
  const std::string keys_at = at + "." + kListKeys;
  if (keys.empty())
    AddRequired(errors_, keys_at, "must not be empty if x-kubernetes-list-type is map");
  RequireType(items, "object", at + ".items", kOfParent);
  const std::set<Json> required(At(items, {"required"}).begin(), At(items, {"required"}).end());
  if (std::set<Json>(keys.begin(), keys.end()).size() != keys.size())
    AddInvalid(errors_, keys_at, keys, "must not contain duplicate entries");
  for (const Json& key : keys) {
    const Json& property = At(items, {"properties", StringAt(key, {})});
    const std::string key_at = Keyed(at + ".items.properties", StringAt(key, {}));
    const std::string type = StringAt(property, {"type"}),
                      is_key = "this property is in x-kubernetes-list-map-keys, ";
    if (property.is_null())
      return AddInvalid(errors_, keys_at, keys, "entries must all be names of item properties");
    if (type == "array" || type == "object")
      AddInvalid(errors_, key_at + ".type", type,
                 std::string("must be a scalar type if ") + kOfParent);
    if (!property.contains("default") && !required.contains(key))
      AddRequired(errors_, key_at + ".default",
                  is_key + "so it must have a default or be a required property");
    if (IsSet(property, "nullable"))
      AddForbidden(errors_, key_at + ".nullable", is_key + "so it cannot be nullable");
  }
}

void StructureChecker::CheckMap(const Json& schema, SchemaLevel level, const std::string& at) {
  const Json& properties = At(schema, {"properties"});
  if (schema.contains(kMapType))
    RequireType(schema, "object", at, "x-kubernetes-map-type is specified");
  ValidateOneOf(schema, kMapType, at, {"atomic", "granular"}, errors_);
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
  // Upstream asks for this only of the junctors at the root.
  if (owner.is_null() && checks_root_junctors_)
    AddRequired(errors_, owner_at, "because it is defined in " + at);
  for (const char* name : {"type", "title", "description", kListKeys, "x-kubernetes-validations"}) {
    if (may_have_type && std::string_view(name) == "type") continue;
    if (!At(nested, {name}).empty())
      AddForbidden(errors_, at + "." + name, "must be empty to be structural");
  }
  for (const char* name : {"additionalProperties", "default", kListType, kMapType}) {
    if (nested.contains(name))
      AddForbidden(errors_, at + "." + name, "must be undefined to be structural");
  }
  for (const char* name : {"nullable", kKeepsUnknown, kEmbedded, kIntOrString}) {
    if (IsSet(nested, name))
      AddForbidden(errors_, at + "." + name, "must be false to be structural");
  }
  CheckKeywords(nested, at);
  CheckJunctors(nested, owner, at, owner_at);
  if (At(nested, {"items"}).is_array())
    AddForbidden(errors_, at + ".items", "items must be a schema object and not an array");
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
  static const Json& either = *new Json(Json::parse(R"([{"type":"integer"},{"type":"string"}])"));
  const bool int_or_string = At(schema, {"anyOf"}) == either;
  for (const char* junctor : {"allOf", "anyOf", "oneOf"}) {
    const Json& alternatives = At(schema, {junctor});
    for (size_t i = 0; i < alternatives.size(); ++i) {
      if (alternatives[i].is_object())
        CheckNested(alternatives[i], owner, Indexed(at + "." + junctor, i), owner_at,
                    int_or_string && std::string_view(junctor) == "anyOf");
    }
  }
  if (const Json& negated = At(schema, {"not"}); negated.is_object())
    CheckNested(negated, owner, at + ".not", owner_at, false);
}

void StructureChecker::Check(const Json& schema, SchemaLevel level, const std::string& at) {
  if (!schema.is_object() || errors_.full()) return;
  CheckKeywords(schema, at);
  CheckExtensions(schema, at);
  CheckType(schema, level, at);
  CheckMetadata(schema, level, at);
  CheckList(schema, at);
  CheckMap(schema, level, at);
  checks_root_junctors_ = level == SchemaLevel::kRoot;
  CheckJunctors(schema, schema, at, at);
}

// The status is validated on its own, so nothing at the root may relate it to other fields.
void CheckRootWithStatus(const Json& schema, const std::string& at, FieldErrors& errors) {
  for (const char* name : {"allOf", "anyOf", "oneOf", "not", "default", "enum", "maxProperties",
                           "minProperties", kEmbedded, kIntOrString, kMapType}) {
    if (schema.contains(name))
      AddForbidden(errors, at + "." + name,
                   "is not allowed at the root of the schema if the status subresource is enabled");
  }
}

}  // namespace

StructuralSchemaPtr ValidateStructuralSchema(const Json& schema, bool has_status,
                                             const std::string& field, cel::CompileBudget& budget,
                                             FieldErrors& errors) {
  const size_t before = errors.size();
  if (has_status) CheckRootWithStatus(schema, field, errors);
  if (IsSet(schema, "nullable"))
    AddForbidden(errors, field + ".nullable", "nullable cannot be true at the root");
  StructureChecker(errors).Check(schema, SchemaLevel::kRoot, field);
  const bool is_structural = errors.size() == before;
  // Rules are checked in any case: an update is excused for the errors that its CRD had before.
  StructuralSchemaPtr parsed = ParseStructuralSchema(schema, budget);
  ValidateRulesAndDefaults(*parsed, field, budget, errors);
  return is_structural ? std::move(parsed) : nullptr;
}

}  // namespace pintle::server::kube
