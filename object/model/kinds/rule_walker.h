// Applies the defaults and the rules that the schema gives for single fields
// (schema/field_rules.h). Rules over several fields are in the file of each kind. Pure; any
// thread.
#pragma once

#include <string_view>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// `row`, with the schema's defaults and rules in front of its own.
Resource WithFieldRules(Resource row);

// For an object that a kind's own defaults have added. `definition`: its type's full name.
void SetFieldDefaults(std::string_view definition, Json& object);

// The schema's rules for the value of an `unchecked` field, which is at `path`.
void ValidateFields(std::string_view definition, const Json& value, std::string_view path,
                    FieldErrors& errors);

// The schema's warnings about `value`, which is at `path`. An empty path means a whole object,
// without its status.
void AddFieldWarnings(std::string_view definition, const Json& value, std::string_view path,
                      Warnings& warnings);

}  // namespace pintle::model
