// The paths of the OpenAPI documents: which requests each row of the table answers.
#pragma once

#include <string>

#include "object/model/apidocs/schema_json.h"
#include "object/model/document/json.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

// "api/v1" or "apis/apps/v1".
std::string GroupVersionPath(const Resource& resource);

// Adds the row's paths, subresources included, to `paths`.
void AddResourcePaths(const Resource& resource, const Schema& schema, Dialect dialect, Json& paths);

}  // namespace pintle::model
