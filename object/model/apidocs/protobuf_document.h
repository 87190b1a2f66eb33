// Swagger 2.0 as gnostic's protobuf message openapi.v2.Document, which is what kubectl downloads.
// Covers the parts of Swagger that document.cc writes; anything else in the JSON is left out.
// Source of the field numbers: gnostic, openapiv2/OpenAPIv2.proto (package openapi.v2).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "object/model/document/json.h"

namespace pintle::model {

// A document is these, in this order. `bytes`: of all the entries that follow.
std::string EncodeSwaggerHead(const Json& info);
std::string EncodeSwaggerPathsHead(size_t bytes);
std::string EncodeSwaggerPath(std::string_view name, const Json& path);
std::string EncodeSwaggerDefinitionsHead(size_t bytes);
std::string EncodeSwaggerDefinition(std::string_view name, const Json& schema);

}  // namespace pintle::model
