// The formats of fields that hold an expression which another program evaluates. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/document/json.h"
#include "server/kube/resources/error_list.h"

namespace pintle::server::kube {

// CEL, for the scheduler.
void ValidateDeviceSelector(const Json& value, const std::string& field, FieldErrors& errors);
// The syntax of kubectl's JSONPath, without the braces.
void ValidateJsonPathSyntax(const Json& value, const std::string& field, FieldErrors& errors);

}  // namespace pintle::server::kube
