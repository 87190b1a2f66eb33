// Values as JSON. The other direction is Value::OfJson. Pure; any thread.
#pragma once

#include <optional>

#include "server/kube/cel/budget.h"
#include "server/kube/cel/value.h"
#include "server/kube/document/json.h"

namespace pintle::server::kube::cel {

// For Value::OfJson: as dyn, but the keys of maps are looked up as escaped field names.
const Type& DynWithEscapedKeys();

// Bytes become base64, times and durations strings. Nothing: it has no JSON form, or the budget
// ran out.
std::optional<Json> ToJson(const Value& value, Budget& budget);

}  // namespace pintle::server::kube::cel
