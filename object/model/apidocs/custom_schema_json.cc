// Custom resources in the OpenAPI documents: their own schema, with what every object has.
#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "object/model/apidocs/fingerprint.h"
#include "object/model/apidocs/schema_json.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"

namespace pintle::model {
namespace {

bool KeepsUnknownFields(const Json& schema) {
  return At(schema, {"x-kubernetes-preserve-unknown-fields"}) == true;
}

// Swagger 2.0 has no word for what newer schemas say, and old kubectls refuse what they would then
// take for unknown fields: such parts are left open.
void LimitToSwagger2(Json& schema) {
  if (!schema.is_object()) return;
  for (const char* name : {"allOf", "anyOf", "oneOf", "not", "default"}) schema.erase(name);
  const auto is_nullable = [](const Json& part) { return At(part, {"nullable"}) == true; };
  if (is_nullable(schema) || KeepsUnknownFields(schema)) {
    if (is_nullable(schema) || At(schema, {"type"}) == "object") schema.erase("type");
    for (const char* name : {"properties", "items", "nullable"}) schema.erase(name);
  }
  if (At(schema, {"type"}) == "array" && !schema.contains("items")) schema.erase("type");
  if (const auto required = schema.find("required");
      required != schema.end() && required->is_array()) {
    std::erase_if(required->get_ref<Json::array_t&>(), [&](const Json& name) {
      return is_nullable(At(schema, {"properties", StringAt(name, {})})) ||
             is_nullable(At(schema, {"additionalProperties"}));
    });
    if (required->empty()) schema.erase(required);
  }
  if (const auto properties = schema.find("properties"); properties != schema.end()) {
    for (Json& property : *properties) LimitToSwagger2(property);
  }
  for (const char* name : {"items", "additionalProperties"}) {
    if (const auto part = schema.find(name); part != schema.end()) LimitToSwagger2(*part);
  }
}

Json TextField(const char* description) {
  return {{"type", "string"}, {"description", description}};
}

void AddTypeFields(Json& schema, std::string_view metadata, Dialect dialect) {
  Json& properties = schema["properties"];
  // The conformance suite looks for the first words, also of two descriptions in ObjectMeta.
  properties["apiVersion"] = TextField("APIVersion defines the group and version of the object.");
  properties["kind"] =
      TextField("Kind of the object, in CamelCase; usually inferred from the URL.");
  properties["metadata"] = SchemaReference(metadata, dialect);
}

// A validator knows no x-kubernetes-int-or-string.
void SpellOutIntOrString(Json& schema) {
  const Json either = Json::array({Json{{"type", "integer"}}, Json{{"type", "string"}}});
  const Json& all_of = At(schema, {"allOf"});
  if (At(schema, {"anyOf"}) == either || (!all_of.empty() && At(all_of[0], {"anyOf"}) == either))
    return;
  if (!schema.contains("anyOf")) {
    schema["anyOf"] = either;
    return;
  }
  if (!all_of.is_array()) schema["allOf"] = Json::array();
  schema["allOf"].insert(schema["allOf"].begin(), Json{{"anyOf", either}});
}

bool MayHaveExtensionToSpellOut(const Json& schema) {
  const std::optional<FrozenValue> frozen = FrozenOf(schema);
  const auto has = [&frozen](std::string_view name) {
    return ::memmem(frozen->text().data(), frozen->text().size(), name.data(), name.size()) !=
           nullptr;
  };
  return !frozen || has("x-kubernetes-int-or-string") || has("x-kubernetes-embedded-resource");
}

// Says in plain JSON Schema what Kubernetes' extensions imply.
void SpellOutExtensions(Json& schema, Dialect dialect) {
  if (!schema.is_object() || !MayHaveExtensionToSpellOut(schema)) return;
  if (const auto properties = schema.find("properties"); properties != schema.end()) {
    for (Json& property : *properties) SpellOutExtensions(property, dialect);
  }
  for (const char* name : {"items", "additionalProperties"}) {
    if (const auto part = schema.find(name); part != schema.end())
      SpellOutExtensions(*part, dialect);
  }
  if (dialect == Dialect::kOpenApi3 && At(schema, {"x-kubernetes-int-or-string"}) == true)
    SpellOutIntOrString(schema);
  const bool is_left_open = dialect == Dialect::kSwagger2 && KeepsUnknownFields(schema);
  if (At(schema, {"x-kubernetes-embedded-resource"}) != true || is_left_open) return;
  AddTypeFields(schema, kObjectMeta, dialect);
  Json& required = schema["required"];
  for (const char* name : {"kind", "apiVersion"}) {
    if (std::find(required.begin(), required.end(), name) == required.end())
      required.push_back(name);
  }
}

// The schema of the objects, without what the resource adds to it.
Json PublishedObjectSchema(const CustomShape& shape, Dialect dialect) {
  // Most of a v3 schema is published as it is, and so stays text.
  std::optional<Json> frozen;
  if (dialect == Dialect::kOpenApi3) frozen = ParseFrozen(shape.open_api(), kMaxJsonDepth);
  Json object = frozen ? *std::move(frozen) : ParseJsonText(shape.open_api());
  if (!object.is_object()) object = {{"type", "object"}};
  // With any properties, clients would reject all others.
  if (dialect == Dialect::kSwagger2 && KeepsUnknownFields(object)) return {{"type", "object"}};
  if (dialect == Dialect::kSwagger2) LimitToSwagger2(object);
  SpellOutExtensions(object, dialect);
  AddTypeFields(object, kObjectMeta, dialect);
  return object;
}

}  // namespace

PublishedSchema HashPublishedSchema(const CustomShape& shape) {
  return {Fingerprint().Add(shape.open_api()).text(),
          Fingerprint().Add(Dump(PublishedObjectSchema(shape, Dialect::kOpenApi3))).text()};
}

void AddCustomSchemas(const Resource& resource, Dialect dialect, Json& schemas) {
  Json object = PublishedObjectSchema(*resource.shape, dialect);
  const auto kind = [&](const std::string& name) {
    return Json::array(
        {{{"group", resource.group}, {"version", resource.version}, {"kind", name}}});
  };
  object["x-kubernetes-group-version-kind"] = kind(resource.kind);
  Json list = {{"type", "object"},
               {"description", "A list of objects of kind " + resource.kind + "."},
               {"required", {"items"}},
               {"x-kubernetes-group-version-kind", kind(resource.ListKind())}};
  list["properties"]["items"] = {{"type", "array"},
                                 {"items", SchemaReference(resource.definition, dialect)}};
  AddTypeFields(list, kListMeta, dialect);
  for (const FieldLabel& label : resource.field_labels) {
    for (Json* each : {&object, &list})
      (*each)["x-kubernetes-selectable-fields"].push_back({{"fieldPath", label.path}});
  }
  schemas[resource.definition] = std::move(object);
  schemas[ListDefinitionOf(resource)] = std::move(list);
}

}  // namespace pintle::model
