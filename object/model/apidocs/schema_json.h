// Definitions as JSON Schema, in the two dialects that clients read.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "object/model/document/json.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

enum class Dialect { kSwagger2, kOpenApi3 };

// The definition that every PATCH body has: any JSON.
inline constexpr std::string_view kPatchDefinition = "io.k8s.apimachinery.pkg.apis.meta.v1.Patch";

// {"$ref":"#/definitions/<name>"}, or components/schemas in OpenAPI 3.
Json SchemaReference(std::string_view definition, Dialect dialect);

// The name of the definition of the resource's lists.
std::string ListDefinitionOf(const Resource& resource);

// DeleteOptions and WatchEvent.
bool BelongsToAllGroups(const Definition& definition);
// `group_versions`, which only those two show, are the served ones, as [{group,version}…].
Json DefinitionSchema(const Definition& definition, Dialect dialect, const Json& group_versions);

inline constexpr std::string_view kObjectMeta = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";
inline constexpr std::string_view kListMeta = "io.k8s.apimachinery.pkg.apis.meta.v1.ListMeta";

// Adds the schemas of a custom resource and of its lists, by their names.
void AddCustomSchemas(const Resource& resource, Dialect dialect, Json& schemas);

struct PublishedSchema;  // kinds/structural/custom_shape.h
PublishedSchema HashPublishedSchema(const CustomShape& shape);

// Times, quantities and the like, which are scalars with a name of their own: name → schema.
Json ScalarSchemas(Dialect dialect);

// Adds to `names` what the definition refers to, itself included.
void CollectReferences(const Definition& definition, std::set<std::string>& names);

}  // namespace pintle::model
