// Values as JSON. The other direction is Value::OfJson. Pure; any thread.
#pragma once

#include <optional>

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"
#include "object/model/document/json.h"

namespace pintle::model::cel {

// For Value::OfJson: as dyn, but the keys of maps are looked up as escaped field names.
const Type& DynWithEscapedKeys();

// Bytes become base64, times and durations strings. Nothing: it has no JSON form, or the budget
// ran out.
std::optional<Json> ToJson(const Value& value, Budget& budget);

}  // namespace pintle::model::cel
