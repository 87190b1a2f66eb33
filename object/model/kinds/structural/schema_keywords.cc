#include "object/model/kinds/structural/schema_keywords.h"

#include <string_view>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/schema.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// Calls `visit(subschema, step)`, with a step such as "items" or "properties[spec]".
template <typename Visit>
void ForEachSubschema(const Json& schema, Visit visit) {
  for (const char* name : {"additionalProperties", "not", "allOf", "oneOf", "anyOf", "items"}) {
    const Json& part = At(schema, {name});
    if (part.is_object()) visit(part, name);
    for (size_t i = 0; part.is_array() && i < part.size(); ++i) visit(part[i], Indexed(name, i));
  }
  for (const char* name : {"properties", "definitions", "dependencies"}) {
    for (const auto& [key, part] : At(schema, {name}).items()) visit(part, Keyed(name, key));
  }
}

void CheckListKeys(const Json& schema, const std::string& at, FieldErrors& errors) {
  const std::string of_parent = " if parent array's x-kubernetes-list-type is map",
                    keys_at = at + "." + kListKeys;
  const Json &keys = At(schema, {kListKeys}), &items = At(schema, {"items"});
  if (keys.empty())
    AddRequired(errors, keys_at, "must not be empty if x-kubernetes-list-type is map");
  if (items.is_null())
    return AddRequired(errors, at + ".items",
                       "must have a schema if x-kubernetes-list-type is map");
  if (items.is_array())
    return AddInvalid(errors, at + ".items", items,
                      "must only have a single schema if x-kubernetes-list-type is map");
  if (const std::string type = StringAt(items, {"type"}); type != "object")
    return AddInvalid(errors, at + ".items.type", type, "must be object" + of_parent);
  const std::set<Json> required(At(items, {"required"}).begin(), At(items, {"required"}).end());
  if (std::set<Json>(keys.begin(), keys.end()).size() != keys.size())
    AddInvalid(errors, keys_at, keys, "must not contain duplicate entries");
  for (const Json& key : keys) {
    const Json& property = At(items, {"properties", StringAt(key, {})});
    const std::string key_at = Keyed(at + ".items.properties", StringAt(key, {}));
    const std::string type = StringAt(property, {"type"}),
                      is_key = "this property is in x-kubernetes-list-map-keys, ";
    if (property.is_null()) {
      AddInvalid(errors, keys_at, keys, "entries must all be names of item properties");
    } else if (!property.contains("default") && !required.contains(key)) {
      AddRequired(errors, key_at + ".default",
                  is_key + "so it must have a default or be a required property");
    }
    if (type == "array" || type == "object")
      AddInvalid(errors, key_at + ".type", type, "must be a scalar type" + of_parent);
    if (At(property, {"nullable"}) == true)
      AddForbidden(errors, key_at + ".nullable", is_key + "so it cannot be nullable");
  }
}

void CheckMergeTypes(const Json& schema, const std::string& at, FieldErrors& errors) {
  if (schema.contains(kMapType))
    RequireKeyword(schema, "type", "object", at, "x-kubernetes-map-type is specified", errors);
  if (schema.contains(kListType))
    RequireKeyword(schema, "type", "array", at, "x-kubernetes-list-type is specified", errors);
  if (!At(schema, {kListKeys}).empty())
    RequireKeyword(schema, kListType, "map", at, "x-kubernetes-list-map-keys is non-empty", errors);
  ValidateOneOf(schema, kMapType, at, {"atomic", "granular"}, errors);
  ValidateOneOf(schema, kListType, at, {"atomic", "set", "map"}, errors);
  const std::string list_type = StringAt(schema, {kListType});
  if (list_type != "set" && list_type != "map") return;
  const Json& items = At(schema, {"items"});
  if (At(items, {"nullable"}) == true)
    AddForbidden(errors, at + ".items.nullable",
                 "cannot be nullable when x-kubernetes-list-type is " + list_type);
  if (list_type == "map") return CheckListKeys(schema, at, errors);
  const std::string item_type = StringAt(items, {"type"});
  const char* merge_type = item_type == "array" ? kListType : kMapType;
  const Json& merges = At(items, {merge_type});
  if (merges != "atomic" && (item_type == "object" || (item_type == "array" && !merges.is_null())))
    AddInvalid(errors, at + ".items." + merge_type, merges,
               "must be atomic as item of a list with x-kubernetes-list-type=set");
}

bool CheckSupportedKeywords(const Json& schema, const std::string& at, FieldErrors& errors) {
  const size_t before = errors.size();
  for (const std::string_view name :
       {"$ref", "definitions", "dependencies", "patternProperties", "id", "additionalItems"}) {
    if (name == "additionalItems" ? schema.contains(name) : !At(schema, {name}).empty())
      AddForbidden(errors, StrCat(at, ".", name), StrCat(name, " is not supported"));
  }
  if (const Json& items = At(schema, {"items"}); items.is_array() && !items.empty())
    AddForbidden(errors, at + ".items", "items must be a schema object and not an array");
  if (At(schema, {kKeepsUnknown}) == false)
    AddInvalid(errors, at + "." + kKeepsUnknown, false, "must be true or undefined");
  return errors.size() == before && !schema.contains("$schema");
}

struct KeywordPlace {
  std::string path;
  bool is_root = false;
  bool in_resource_fields = false;
  std::string no_defaults{};  // where it is, if it may have none
};

bool CheckKeywords(const Json& schema, const KeywordPlace& place, FieldErrors& errors) {
  if (errors.full()) return false;
  const std::string& at = place.path;
  bool is_supported = CheckSupportedKeywords(schema, at, errors);
  ValidateOneOf(schema, "type", at, {"array", "boolean", "integer", "number", "object", "string"},
                errors);
  if (At(schema, {"type"}) == "null")
    AddForbidden(errors, at + ".type",
                 "type cannot be set to null, use nullable as an alternative");
  if (At(schema, {"uniqueItems"}) == true)
    AddForbidden(
        errors, at + ".uniqueItems",
        "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  if (schema.contains("default") && !place.no_defaults.empty())
    AddForbidden(errors, at + ".default", "must not be set " + place.no_defaults);
  const bool is_embedded = At(schema, {kEmbedded}) == true;
  if (is_embedded && place.in_resource_fields)
    AddForbidden(errors, at + "." + kEmbedded, "must not be used inside of resource meta");
  if (const Json& additional = At(schema, {"additionalProperties"});
      !additional.is_null() && additional != true && !At(schema, {"properties"}).empty())
    AddForbidden(errors, at + ".additionalProperties",
                 "additionalProperties and properties are mutual exclusive");
  CheckMergeTypes(schema, at, errors);
  ForEachSubschema(schema, [&](const Json& part, const std::string& step) {
    KeywordPlace inner{StrCat(at, ".", step), false, place.in_resource_fields, place.no_defaults};
    if (step == "additionalProperties" && place.in_resource_fields)
      inner.no_defaults = "inside additionalProperties applying to object metadata";
    for (const char* name : {"apiVersion", "kind", "metadata"}) {
      if ((!place.is_root && !is_embedded) || step != Keyed("properties", name)) continue;
      inner.in_resource_fields = true;
      if (place.is_root) inner.no_defaults = StrCat("in top-level ", name);
    }
    is_supported = CheckKeywords(part, inner, errors) && is_supported;
  });
  return is_supported;
}

bool IsKnownFormat(const std::string& type, const std::string& format) {
  if (type == "integer") return format == "int32" || format == "int64";
  if (type == "number") return format == "float" || format == "double";
  return (type.empty() || type == "string") && FindStringFormat(format) != nullptr;
}

}  // namespace

bool ValidateSchemaKeywords(const Json& schema, const std::string& field, FieldErrors& errors) {
  const size_t before = errors.size();
  if (CheckKeywords(schema, {.path = field, .is_root = true}, errors)) return true;
  if (errors.size() == before)
    AddInvalid(errors, field, "", "OpenAPIV3Schema 'schema' is not supported");
  return false;
}

void RequireKeyword(const Json& schema, const char* keyword, const char* wanted,
                    const std::string& at, const char* why, FieldErrors& errors) {
  const std::string is = StringAt(schema, {keyword}),
                    detail = StrCat("must be ", wanted, " if ", why);
  if (is.empty()) return AddRequired(errors, at + "." + keyword, detail);
  if (is != wanted) AddInvalid(errors, at + "." + keyword, is, detail);
}

void FindUnknownFormats(const Json& schema, std::set<std::string>& formats) {
  const std::string format = StringAt(schema, {"format"});
  if (!format.empty() && !IsKnownFormat(StringAt(schema, {"type"}), format)) formats.insert(format);
  ForEachSubschema(
      schema, [&](const Json& part, const std::string&) { FindUnknownFormats(part, formats); });
}

}  // namespace pintle::model
