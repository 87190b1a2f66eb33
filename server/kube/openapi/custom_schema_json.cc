// Custom resources in the OpenAPI documents: their own schema, with what every object has.
#include <utility>

#include "base/bounded_json.h"
#include "server/kube/openapi/schema_json.h"
#include "server/kube/resources/apiserver/structural_schema.h"

namespace pintle::server::kube {
namespace {

// Swagger 2.0 has no word for what newer schemas say, and old kubectls refuse what they would then
// take for unknown fields: such parts are left open.
void LimitToSwagger2(Json& schema) {
  if (!schema.is_object()) return;
  for (const char* name : {"allOf", "anyOf", "oneOf", "not", "x-kubernetes-validations"})
    schema.erase(name);
  const bool is_open = schema.value("x-kubernetes-preserve-unknown-fields", false) ||
                       schema.value("x-kubernetes-int-or-string", false) ||
                       schema.value("nullable", false);
  if (is_open) {
    for (const char* name : {"type", "properties", "items", "additionalProperties", "nullable"})
      schema.erase(name);
    return;
  }
  schema.erase("nullable");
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
  properties["apiVersion"] = TextField("The version of the API that the object is written in.");
  properties["kind"] = TextField("The kind, in CamelCase; usually left to the URL.");
  properties["metadata"] = SchemaReference(metadata, dialect);
}

}  // namespace

void AddCustomSchemas(const Resource& resource, Dialect dialect, Json& schemas) {
  Json object = base::ParseJson(resource.shape->openapi);
  if (!object.is_object()) object = {{"type", "object"}};
  if (dialect == Dialect::kSwagger2) LimitToSwagger2(object);
  AddTypeFields(object, kObjectMeta, dialect);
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
  schemas[resource.definition] = std::move(object);
  schemas[resource.definition + "List"] = std::move(list);
}

}  // namespace pintle::server::kube
