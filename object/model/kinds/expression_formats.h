// The formats of fields that hold an expression which another program evaluates. Pure; any thread.
#pragma once

#include <string>

#include "object/model/document/json.h"
#include "object/model/kinds/error_list.h"

namespace pintle::model {

// CEL, for the scheduler.
void ValidateDeviceSelector(const Json& value, const std::string& field, FieldErrors& errors);
// The syntax of kubectl's JSONPath, without the braces.
void ValidateJsonPathSyntax(const Json& value, const std::string& field, FieldErrors& errors);

}  // namespace pintle::model
